// `ditto-workflow status`.
import { entry, show, showJson } from "./terminal.js";

/** @param {number} seconds */
const dateOf = (seconds) => `${new Date(seconds * 1000).toISOString().slice(0, 19).replace("T", " ")} UTC`;

/** Returns the exit code. @param {Awaited<ReturnType<typeof import("../actions/index.js").listWorkflows>>} workflows @param {boolean} asJson */
export function showStatus(workflows, asJson) {
  if (asJson) showJson({ workflows });
  else if (workflows.length === 0) show("The account has no workflows.");
  for (const { id, name, state, failing, description, next, successes, history, runsLeft, diagnostics = [] } of asJson ? [] : workflows) {
    show(`workflow ${id} is ${state}${failing ? ", but does not work" : ""}`);
    if (name) entry("name", name);
    entry("does", description);
    if (next) entry("due", dateOf(next));
    entry("runs", `${successes} succeeded`);
    for (const { at, outcome, transaction } of history) entry("", `${dateOf(at)} ${outcome} ${transaction ?? ""}`);
    if (runsLeft !== undefined) entry("gas", `enough for about ${runsLeft} runs`);
    for (const { severity, message, remedy } of diagnostics) entry(severity, remedy ? `${message}: ${remedy}` : message);
  }
  return workflows.some(({ failing }) => failing) ? 1 : 0;
}
