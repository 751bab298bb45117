// The commands that use the package's actions. crates/author/src/commands/portable_options.rs defines their options.
import { isAddressEqual } from "viem";
import * as actions from "../actions/index.js";
import { connect } from "./endpoints.js";
import { ownerOf } from "./key.js";
import { showStatus } from "./status.js";
import { confirm, entry, show, showJson } from "./terminal.js";

/** @import { Address, Client } from "viem" */
/** @typedef {{ key: string | null, dryRun: boolean, yes: boolean, json: boolean }} Sending */
/** @typedef {{ command: string, subcommand?: string, sending: Sending, id: number, account?: Address, all: boolean, json: boolean, beside: boolean, endGrants: boolean, keepGrants: boolean, to?: Address, until?: string, salt: number, amount: string, tokens: Address[] }} Options */
/** @typedef {{ options: Options, network: actions.Network, urls: string[], account: Address | null, plan: actions.Plan, tried: actions.Diagnostic[], sessionKey: Address }} Task */

/** @param {Task} task */
function accountOf({ options, account }) {
  const found = options.account ?? account;
  if (!found) throw new Error("which account? Pass `--account ADDRESS`, or set `account` in workflow.toml");
  return found;
}

/** The module's plan, with the findings of the script's run. @param {Task} task @returns {actions.Plan} */
function publication({ plan: planned, tried }) {
  const { details, ...common } = /** @type {actions.Plan & { details?: object }} */ (planned);
  const plan = { ...common, ...details };
  const { diagnostics = [] } = plan;
  const more = tried.filter(({ message }) => !diagnostics.some((known) => known.message === message));
  const warnings = more.map(({ message, remedy }) => (remedy ? `${message}: ${remedy}` : message));
  const transactions = plan.transactions.map((call) => ({ ...call, value: BigInt(call.value) }));
  return { ...plan, transactions, warnings: [...plan.warnings, ...warnings], diagnostics: [...diagnostics, ...more] };
}

/** @type {Record<string, (client: Client, task: Task) => Promise<actions.Plan>>} */
const PLANS = {
  publish: async (_, task) => publication(task),
  pause: (client, { network, options: { id, until } }) => actions.preparePause(client, { network, id, until: /^\d+$/.test(`${until}`) ? Number(until) : (until ?? undefined) }),
  resume: (client, { network, options: { id } }) => actions.prepareResume(client, { network, id }),
  cancel: (client, { network, options: { id, endGrants } }) => actions.prepareCancel(client, { network, id, endGrants }),
  revoke: (client, task) => actions.prepareRevoke(client, { network: task.network, account: accountOf(task), endGrants: task.options.endGrants }),
  new: (client, { network, options }) => actions.prepareAccount(client, { network, owner: (client.account ?? ownerOf(options.sending.key)).address, salt: options.salt }),
  topUp: (client, task) => actions.prepareDeposit(client, { network: task.network, account: accountOf(task), amount: task.options.amount }),
  close: (client, task) => actions.prepareClose(client, { network: task.network, account: accountOf(task), tokens: task.options.tokens, to: task.options.to ?? undefined, endGrants: !task.options.keepGrants }),
};

/** @param {Client} client @param {Task} task @param {actions.Plan} plan @returns {Promise<actions.Sent>} */
async function send(client, { network, options }, plan) {
  const { account, from, diagnostics = [] } = plan;
  if (client.account && !isAddressEqual(client.account.address, from)) {
    throw new Error(`nothing was sent: the key belongs to ${client.account.address}, and ${from} sends for account ${account}. \`--dry-run --json\` prints the transactions for another wallet`);
  }
  const twin = diagnostics.find(({ code }) => code === "duplicate");
  if (!options.sending.yes && !options.sending.json) await confirm();
  else if (twin && options.command === "publish" && !options.beside) throw new Error(`nothing was sent: ${twin.message}. To have both, add \`--beside\``);
  if (options.subcommand !== "close") return actions.sendPlan(client, { network, plan });
  return actions.closeAccount(client, { network, account, tokens: options.tokens, plan: /** @type {actions.ClosingPlan} */ (plan) });
}

/** Plans a change, shows it, and sends it. @param {Task} task */
async function change(task) {
  const { options, network, urls, sessionKey } = task;
  const { key, dryRun, json } = options.sending;
  const client = connect(urls, dryRun ? undefined : ownerOf(key));
  const plan = await PLANS[options.subcommand ?? options.command](client, task);
  const isEmpty = plan.transactions.length === 0;
  if (!json) {
    entry("account", plan.account);
    for (const permit of plan.permits) entry("plan", permit);
    for (const warning of plan.warnings) entry("warning", warning);
  }
  const sent = dryRun || isEmpty ? { hashes: [], warnings: plan.warnings } : await send(client, task, plan);
  if (!json) {
    for (const hash of sent.hashes) entry("sent", hash);
    for (const warning of sent.warnings) if (!plan.warnings.includes(warning)) entry("warning", warning);
    if (isEmpty || dryRun) show(isEmpty ? "There is nothing to send." : "Nothing was sent (--dry-run).");
  }
  const listed = sessionKey && !dryRun ? await actions.listWorkflows(client, { network, account: plan.account }) : [];
  const published = listed.findLast((workflow) => isAddressEqual(workflow.sessionKey, sessionKey));
  if (json) showJson({ ...plan, ...sent, ...(published && { id: Number(published.id) }) });
  else if (published) showStatus([published], false);
}

/** @param {Task} task */
async function status(task) {
  const { id, all, json } = task.options;
  const account = accountOf(task);
  const listed = await actions.listWorkflows(connect(task.urls), { network: task.network, account, all: all || id !== null });
  const chosen = listed.filter((workflow) => id === null || workflow.id === BigInt(id));
  if (id !== null && chosen.length === 0) throw new Error(`account ${account} has no workflow ${id}: name another account with \`--account ADDRESS\``);
  return showStatus(chosen, json);
}

/** Returns the exit code. @param {Task} task */
export async function finish(task) {
  if (task.options.command === "status") return status(task);
  if (task.options.command === "network") showJson(task.network);
  else await change(task);
  return 0;
}
