// How payments and the account are shown.
import type { PastRun, Payment, listWorkflows } from "@ditto/workflow/actions";
import { periodOf } from "./payment";
import { element, folded, notices, paragraphs } from "./screen";
import { date, ether, mainProblem, short } from "./wording";

export type Listed = Awaited<ReturnType<typeof listWorkflows>>[number];

/** Older runs are folded away. */
const SHOWN_RUNS = 3;
/** Below this, the user is asked to top up. */
const FEW_RUNS = 3;

export const hasEnded = ({ state }: Listed) => ["done", "expired", "cancelled", "revoked"].includes(state);
const isStuck = ({ failing, state }: Listed) => failing || state === "resting";
const isUnknown = ({ assessment }: Listed) => assessment?.state === "unknown";
const shortfalls = ({ diagnostics = [] }: Listed) =>
  diagnostics.filter(({ code }) => code === "lacks_funds" || code === "no_gas_funds");
const amounts = (payments: Payment[]) => payments.map(({ text }) => text).join(", ");
const facts = (rows: [string, string][]) =>
  element("dl", ...rows.flatMap(([name, value]) => [element("dt", name), element("dd", value)]));

function badge(workflow: Listed) {
  if (hasEnded(workflow)) return element("span.badge", "Ended");
  if (isStuck(workflow)) return element("span.badge.bad", "Not paying");
  if (workflow.state === "paused") return element("span.badge.warn", "Paused");
  if (isUnknown(workflow)) return element("span.badge.warn", "Status unknown");
  return shortfalls(workflow).length > 0
    ? element("span.badge.warn", "Needs funds")
    : element("span.badge.good", "Active");
}

function problems(workflow: Listed): string[] {
  if (hasEnded(workflow)) return [];
  const found = shortfalls(workflow).flatMap((shortfall) => mainProblem([shortfall]));
  if (isStuck(workflow)) found.unshift(...mainProblem(workflow.diagnostics));
  if (isUnknown(workflow))
    found.push("This payment cannot be checked right now. It may still be made, so do not pay by hand.");
  return [...new Set(found)];
}

function pastRun({ at, outcome, payments }: PastRun) {
  const results = {
    succeeded: element("span.good", payments.length > 0 ? `Paid ${amounts(payments)}` : "Done"),
    unconfirmed: element("span.bad", "Unconfirmed"),
    reverted: element("span.bad", "Failed"),
    unknown: element("span", "Result unknown"),
  };
  return element("li.row", element("span", date(at)), results[outcome]);
}

export function paymentCard(workflow: Listed, buttons: HTMLElement[]) {
  const { name, description, payments, next, history, successes, assessment, hindrances } = workflow;
  const period = periodOf(name);
  const title = period
    ? element("h3", `${amounts(payments)} `, element("small", `every ${period}`))
    : element("p", description);
  const rows = period ? payments.map(({ to }): [string, string] => ["To", short(to)]) : [];
  if (next !== undefined) rows.push(["Next payment", date(next)]);
  rows.push(["Payments made", `${successes}`]);
  const runs = history.map(pastRun);
  const details = [...payments.map(({ to }) => `Recipient: ${to}`), ...(isStuck(workflow) ? hindrances : [])];
  if (isUnknown(workflow) && assessment?.reason) details.push(assessment.reason.message);
  return element(
    "article.card",
    element("div.row", title, badge(workflow)),
    ...notices(problems(workflow)),
    facts(rows),
    element("ul", ...runs.slice(0, SHOWN_RUNS)),
    folded("Earlier payments", runs.length > SHOWN_RUNS ? [element("ul", ...runs.slice(SHOWN_RUNS))] : []),
    folded("Details", paragraphs(details)),
    element("div.actions", ...buttons),
  );
}

export function abandonedCard(limits: string[], end: HTMLElement) {
  const sentences = limits.map((text) => `Your wallet still allows ${text}, for a payment that was not set up.`);
  return element("div.card", ...notices(sentences), element("div.actions", end));
}

export function accountCard(deposit: bigint, running: Listed[], buttons: HTMLElement[]) {
  const isLow = running.some(({ runsLeft }) => runsLeft !== undefined && runsLeft < FEW_RUNS);
  return element(
    "div.card",
    facts([["Deposit for fees", ether(deposit)]]),
    ...notices(isLow ? ["Your deposit is running out. Top it up to keep your payments going."] : []),
    element("div.actions", ...buttons),
  );
}
