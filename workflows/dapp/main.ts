// Recurring payments from a MetaMask wallet: docs/workflows/dapps.md.
import * as ditto from "@ditto/workflow/actions";
import { type Address, erc20Abi, getAddress, parseEther } from "viem";
import { type Listed, abandonedCard, accountCard, hasEnded, paymentCard } from "./cards";
import { abandoned, alsoEnding, describeGrant, requestGrant } from "./grants";
import { Refusal, parseAmount, parseRecipient, parseStart, today } from "./input";
import { PERIODS, type Payment, type Period, manifestOf, newName } from "./payment";
import { ask, button, element, find, folded, isBusy, notices, paragraphs, perform, say } from "./screen";
import { CURRENCY, DEPOSIT, SETUP_GAS, network, tokens } from "./settings";
import { type Connection, connect, isConnected, provider } from "./wallet";
import {
  DUPLICATE,
  NO_FUNDS,
  type Preview,
  alsoEnds,
  ether,
  leftovers,
  limit,
  mainProblem,
  number,
  refund,
  summary,
} from "./wording";

/** About one of Ethereum's blocks. */
const REFRESH_MS = 12_000;
const CURRENCY_DECIMALS = 18;
const CONFIRM = "Confirm in your wallet, then wait for the network.";

const form = find<HTMLFormElement>("#new form");
const field = (name: string) => form.elements.namedItem(name) as HTMLInputElement;
const details = ({ permits, warnings }: ditto.Plan) => folded("Details", paragraphs([...permits, ...warnings]));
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
  const text = `${number(amount, decimals)} ${field("token").value}`;

  // The dialogs below ask the user about a second payment to the same recipient.
  const accept = ["duplicate"];
  const parameters = { network, after: creation, deposit: parseEther(DEPOSIT), endGrants: true, accept };
  const preview = await ditto.preparePublish(client, {
    ...parameters,
    manifest: manifestOf(payment, account),
    pendingGrant: true,
  });
  const { sentences, warnings } = await review(connection, payment, text, preview);
  if (
    !(await ask(
      "Check your payment",
      [...paragraphs(sentences), ...notices(warnings), details(preview)],
      "Start paying",
      "Back",
    ))
  )
    return;

  await send(connection, async () => {
    say("Allow the spending limit in your wallet.");
    const grant = await requestGrant(connection, payment, limit(text, PERIODS[period]));
    say("One moment…");
    const prepare = () =>
      ditto.preparePublish(client, { ...parameters, manifest: manifestOf(payment, account, grant) });
    let plan = await prepare();
    // The token's transfer can be tried only with the grant, which is unusable while the wallet has too little.
    const found = plan.diagnostics?.filter(({ code }) => code !== "grant_unusable" || !warnings.includes(NO_FUNDS));
    const news = mainProblem(found).filter((problem) => !warnings.includes(problem));
    if (news.length > 0) {
      if (!(await ask("Start this payment anyway?", [...notices(news), details(plan)], "Start anyway", "Back"))) return;
      // A monthly payment's first time may have passed while the dialog was open.
      plan = await prepare();
    }
    const unused = await abandoned(connection, grant.context);
    say(CONFIRM);
    await ditto.sendPlan(client, { network, plan: alsoEnding(plan, unused) });
    form.reset();
    scrollTo(0, 0);
  });
}

/** What the user reads before the wallet asks for anything. */
async function review(connection: Connection, payment: Payment, amount: string, plan: Preview) {
  const { client, owner, account } = connection;
  const [balance, funds, gasPrice, unused, workflows, earlier] = await Promise.all([
    client.readContract({ address: payment.token, abi: erc20Abi, functionName: "balanceOf", args: [owner] }),
    client.getBalance({ address: owner }),
    client.getGasPrice(),
    abandoned(connection),
    ditto.listWorkflows(client, { network, account }),
    Promise.all((plan.grants ?? []).map((grant) => describeGrant(connection, grant))),
  ]);
  const deposit = plan.fees?.deposit ?? 0n;
  const setupFee = SETUP_GAS * gasPrice;
  const lacksEther = `Setting this up needs about ${ether(deposit + setupFee)}, and your wallet has ${ether(funds)}.`;
  if (funds <= deposit) throw new Refusal(lacksEther);
  const warnings = mainProblem(plan.diagnostics);
  const running = workflows.filter((workflow) => !hasEnded(workflow)).flatMap(({ payments }) => payments);
  const isRepeated = running.some(({ token, to }) => token === getAddress(payment.token) && to === payment.to);
  if (isRepeated && !warnings.includes(DUPLICATE)) warnings.push(DUPLICATE);
  if (balance < payment.amount) warnings.push(NO_FUNDS);
  // The fee is only an estimate, so the user may still try.
  if (funds < deposit + setupFee) warnings.push(lacksEther);
  return {
    sentences: [...summary({ payment, amount, plan, earlier, deposit, setupFee }), ...alsoEnds(unused.limits)],
    warnings,
  };
}

async function endAbandoned(connection: Connection) {
  const { client, account } = connection;
  const plan = alsoEnding(await ditto.prepareEndGrants(client, { network, account }), await abandoned(connection));
  await send(connection, () => ditto.sendPlan(client, { network, plan }));
}

async function cancel(connection: Connection, id: bigint) {
  const effect =
    "It stops for good, and its spending limit ends. A payment that is already on its way may still arrive.";
  if (!(await ask("Cancel this payment?", paragraphs([effect]), "Cancel payment", "Keep"))) return;
  await send(connection, () => ditto.cancelWorkflow(connection.client, { network, id, endGrants: true }));
}

async function topUp(connection: Connection) {
  const input = Object.assign(document.createElement("input"), { value: DEPOSIT, inputMode: "decimal" });
  const purpose = element(
    "p",
    "The deposit pays the network fee of each payment. You get the rest back when you close your account.",
  );
  if (
    !(await ask("Top up your deposit", [purpose, element("label", `Amount in ${CURRENCY}`, input)], "Deposit", "Back"))
  )
    return;
  const amount = parseAmount(input.value, CURRENCY_DECIMALS);
  await send(connection, () => ditto.topUp(connection.client, { network, account: connection.account, amount }));
}

async function close(connection: Connection) {
  const parameters = { network, account: connection.account, tokens: Object.values(tokens) };
  const unused = await abandoned(connection);
  const plan = alsoEnding(await ditto.prepareClose(connection.client, parameters), unused);
  const content = [
    ...paragraphs(["All of your payments stop for good.", refund(plan), ...alsoEnds(unused.limits)]),
    ...notices(leftovers(plan)),
  ];
  if (!(await ask("Close your account?", content, "Close and refund", "Keep"))) return;
  const result = await send(connection, () => ditto.closeAccount(connection.client, { ...parameters, plan }));
  await ask(
    "Your account is closed",
    [element("p", "A new payment opens it again."), ...notices(leftovers(result))],
    "Done",
  );
}

/** Also lists the payments after a failure, because the transaction may have been mined. */
async function send<T>(connection: Connection, action: () => Promise<T>): Promise<T> {
  say(CONFIRM);
  try {
    return await action();
  } finally {
    // The next refresh tries again.
    await list(connection).catch(markStale);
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
  const deposit = await client.readContract({
    address: network.entryPoint as Address,
    abi: erc20Abi,
    functionName: "balanceOf",
    args: [account],
  });
  const { limits } = await abandoned(connection);
  if (listing !== lastListing) return;

  find("#stale").hidden = true;
  update(
    "#abandoned",
    limits.length > 0
      ? [
          abandonedCard(
            limits,
            button("End unused limits", () => endAbandoned(connection)),
          ),
        ]
      : [],
  );
  const running = workflows.filter((workflow) => !hasEnded(workflow));
  const cards = (of: Listed[]) => of.map((workflow) => card(connection, workflow));
  const current = running.length > 0 ? cards(running) : [element("p.empty", "You have no payments.")];
  update("#payments", [...current, folded("Ended payments", cards(workflows.filter(hasEnded)))]);
  const buttons = [button("Top up", () => topUp(connection)), button("Close account", () => close(connection))];
  update(
    "#account",
    workflows.length > 0 || deposit > 0n ? [element("h2", "Your account"), accountCard(deposit, running, buttons)] : [],
  );
}

function markStale(error: unknown) {
  console.warn(error);
  find("#stale").hidden = false;
}

/** Leaves unchanged content alone, so that it keeps its focus and open details. */
function update(selector: string, children: (Node | string)[]) {
  const fresh = element("div", ...children);
  if (fresh.textContent !== find(selector).textContent) find(selector).replaceChildren(...Array.from(fresh.childNodes));
}

async function refresh() {
  if (shown && !isBusy() && !document.hidden) await list(shown).catch(markStale);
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
