// Recurring payments from a MetaMask wallet: docs/example-dapp.md.
import * as ditto from "@ditto/workflow/actions";
import { type Address, erc20Abi, parseEther } from "viem";
import { type Listed, accountCard, hasEnded, paymentCard } from "./cards";
import { Refusal, parseAmount, parseRecipient, parseStart, today } from "./input";
import { PERIODS, type Payment, type Period, manifestOf, newName } from "./payment";
import { ask, button, element, find, folded, isBusy, notices, paragraphs, perform, say } from "./screen";
import { CURRENCY, DEPOSIT, network, tokens } from "./settings";
import { type Connection, connect, isConnected, provider } from "./wallet";
import { NO_FUNDS, leftovers, mainProblem, number, refund, summary } from "./wording";

/** About one of Ethereum's blocks. */
const REFRESH_MS = 12_000;
const CURRENCY_DECIMALS = 18;

const form = find<HTMLFormElement>("#new form");
const field = (name: string) => form.elements.namedItem(name) as HTMLInputElement;
let shown: Connection | undefined;
let lastListing = 0;

async function setUp() {
  const token = tokens[field("token").value];
  if (!token) throw new Refusal("This site offers no tokens on this network.");
  const connection = await connect();
  const { client, owner, account, creation } = connection;
  const decimals = await client.readContract({ address: token, abi: erc20Abi, functionName: "decimals" });
  const amount = parseAmount(field("amount").value, decimals);
  const to = parseRecipient(field("to").value, Object.values(tokens), [owner, account]);
  const period = field("period").value as Period;
  const payment = { name: newName(period), token, to, amount, period, start: parseStart(field("day").value) };

  // The wallet is not asked for a permission if the payment has a mistake.
  const parameters = { network, after: creation, deposit: parseEther(DEPOSIT), endGrants: true };
  await ditto.preparePublish(client, { ...parameters, manifest: manifestOf(payment, account) });
  const grant = await requestGrant(connection, payment);
  const plan = await ditto.preparePublish(client, { ...parameters, manifest: manifestOf(payment, account, grant) });
  const sentences = summary(payment, `${number(amount, decimals)} ${field("token").value}`, plan);
  // A plan cannot try the payment before the permission has begun.
  const balance = await client.readContract({ address: token, abi: erc20Abi, functionName: "balanceOf", args: [owner] });
  const warnings = balance < amount ? [NO_FUNDS] : mainProblem(plan.diagnostics);
  const details = folded("Details", paragraphs([...plan.permits, ...plan.warnings]));
  if (!(await ask("Check your payment", [...paragraphs(sentences), ...notices(warnings), details], "Start paying", "Back"))) return;

  await send(connection, async () => {
    // This plans again, because a monthly payment's first time may have passed while the dialog was open.
    await ditto.publishWorkflow(client, { ...parameters, manifest: manifestOf(payment, account, grant) });
    form.reset();
    scrollTo(0, 0);
  });
}

async function requestGrant({ client, account }: Connection, { token, amount, period }: Payment) {
  say("Allow the spending limit in your wallet.");
  try {
    return await ditto.requestGrant(client, { network, account, token, amount, periodSeconds: PERIODS[period], exact: true });
  } catch (error) {
    if (!(error instanceof ditto.FieldError)) throw error;
    if (error.field === "client") throw new Refusal("This wallet cannot set spending limits. Use a current version of MetaMask.");
    throw new Refusal("Your wallet did not set the limit that this payment needs. Revoke it there, and try again without changing it.");
  } finally {
    say("One moment…");
  }
}

async function cancel(connection: Connection, id: bigint) {
  const effect = "It stops for good, and its spending limit ends. A payment that is already on its way may still arrive.";
  if (!(await ask("Cancel this payment?", paragraphs([effect]), "Cancel payment", "Keep"))) return;
  await send(connection, () => ditto.cancelWorkflow(connection.client, { network, id, endGrants: true }));
}

async function topUp(connection: Connection) {
  const input = Object.assign(document.createElement("input"), { value: DEPOSIT, inputMode: "decimal" });
  const purpose = element("p", "The deposit pays the network fee of each payment. You get the rest back when you close your account.");
  if (!(await ask("Top up your deposit", [purpose, element("label", `Amount in ${CURRENCY}`, input)], "Deposit", "Back"))) return;
  const amount = parseAmount(input.value, CURRENCY_DECIMALS);
  await send(connection, () => ditto.topUp(connection.client, { network, account: connection.account, amount }));
}

async function close(connection: Connection) {
  const parameters = { network, account: connection.account, tokens: Object.values(tokens) };
  const plan = await ditto.prepareClose(connection.client, parameters);
  const content = [...paragraphs(["All of your payments stop for good.", refund(plan)]), ...notices(leftovers(plan))];
  if (!(await ask("Close your account?", content, "Close and refund", "Keep"))) return;
  const result = await send(connection, () => ditto.closeAccount(connection.client, { ...parameters, plan }));
  await ask("Your account is closed", [element("p", "A new payment opens it again."), ...notices(leftovers(result))], "Done");
}

/** Also lists the payments after a failure, because the transaction may have been mined. */
async function send<T>(connection: Connection, action: () => Promise<T>): Promise<T> {
  say("Confirm in your wallet, then wait for the network.");
  try {
    return await action();
  } finally {
    // The next refresh tries again.
    await list(connection).catch(console.warn);
  }
}

function card(connection: Connection, workflow: Listed) {
  if (hasEnded(workflow)) return paymentCard(workflow, []);
  const { id, state } = workflow;
  const change = state === "paused" ? ditto.resumeWorkflow : ditto.pauseWorkflow;
  const toggle = button(state === "paused" ? "Resume" : "Pause", async () => {
    await send(connection, () => change(connection.client, { network, id }));
  });
  return paymentCard(workflow, [toggle, button("Cancel", () => cancel(connection, id))]);
}

async function list(connection: Connection) {
  const { client, account } = connection;
  shown = connection;
  const listing = ++lastListing;
  const workflows = (await ditto.listWorkflows(client, { network, account, all: true })).reverse();
  const deposit = await client.readContract({ address: network.entryPoint as Address, abi: erc20Abi, functionName: "balanceOf", args: [account] });
  if (listing !== lastListing) return;

  const running = workflows.filter((workflow) => !hasEnded(workflow));
  const cards = (of: Listed[]) => of.map((workflow) => card(connection, workflow));
  const current = running.length > 0 ? cards(running) : [element("p.empty", "You have no payments.")];
  update("#payments", [...current, folded("Ended payments", cards(workflows.filter(hasEnded)))]);
  const buttons = [button("Top up", () => topUp(connection)), button("Close account", () => close(connection))];
  update("#account", workflows.length > 0 || deposit > 0n ? [element("h2", "Your account"), accountCard(deposit, running, buttons)] : []);
}

/** Leaves unchanged content alone, so that it keeps its focus and open details. */
function update(selector: string, children: (Node | string)[]) {
  const fresh = element("div", ...children);
  if (fresh.textContent !== find(selector).textContent) find(selector).replaceChildren(...Array.from(fresh.childNodes));
}

async function refresh() {
  if (shown && !isBusy() && !document.hidden) await list(shown).catch(console.warn);
  setTimeout(refresh, REFRESH_MS);
}

const showOwn = () => perform(async () => list(await connect()));

field("token").append(...Object.keys(tokens).map((name) => new Option(name)));
field("day").defaultValue = today();
field("day").min = today();
form.onsubmit = (event) => {
  event.preventDefault();
  perform(setUp);
};
form.oninput = () => find("[role=alert]").replaceChildren();
find("#connect").onclick = showOwn;
provider()?.on?.("accountsChanged", () => shown && location.reload());
setTimeout(refresh, REFRESH_MS);
if (await isConnected().catch(() => false)) await showOwn();
