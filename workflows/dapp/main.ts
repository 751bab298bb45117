// Sets up a recurring payment from a MetaMask wallet: docs/dapps.md.
import * as ditto from "@ditto/workflow/actions";
import { type Address, type EIP1193Provider, createWalletClient, custom, erc20Abi, formatUnits, getAddress, parseUnits, publicActions } from "viem";

type Payment = { token: Address; to: Address; amount: string; days: string };
type Listed = Awaited<ReturnType<typeof ditto.listWorkflows>>[number];
type Connection = Awaited<ReturnType<typeof connect>>;

const GAS_DEPOSIT = "0.01 ether";
const MAX_FEE_PER_GAS = "20 gwei";
const TRANSFER = "transfer(address to, uint256 amount)";

const network: ditto.Network = await (await fetch("network.json")).json();
const find = <T extends HTMLElement>(selector: string) => document.querySelector(selector) as T;
const element = (tag: string, textContent: string) => Object.assign(document.createElement(tag), { textContent });

async function connect() {
  const { ethereum } = window as { ethereum?: EIP1193Provider };
  if (!ethereum) throw new Error("Open this page in a browser with MetaMask.");
  const [owner] = await ethereum.request({ method: "eth_requestAccounts" });
  const client = createWalletClient({ account: owner, transport: custom(ethereum), pollingInterval: 1000 }).extend(publicActions);
  if ((await client.getChainId()) !== network.chainId) await client.switchChain({ id: network.chainId });
  return { client, creation: await ditto.prepareAccount(client, { network, owner }) };
}

/** Asks for the allowance, and shows what the second confirmation permits. */
async function review({ token, to, amount: text, days }: Payment) {
  const connection = await connect();
  const { client, creation } = connection;
  const decimals = await client.readContract({ address: token, abi: erc20Abi, functionName: "decimals" });
  const [account, amount, interval] = [creation.account, parseUnits(text, decimals), Number(days) * 86_400];
  const manifest: ditto.Manifest = {
    name: `Payment to ${getAddress(to)}`,
    account,
    triggers: [{ every: 1 }],
    interval,
    steps: [{ target: token, abi: TRANSFER, args: [to, amount] }],
    policy: { max_fee_per_gas: MAX_FEE_PER_GAS, allow: [{ target: token, call: TRANSFER, where: { to, amount: { max: amount } } }] },
  };
  // The wallet is not asked for an allowance if the payment has a mistake.
  await ditto.preparePublish(client, { network, manifest, after: creation });
  const grant = await ditto.requestGrant(client, { network, account, token, amount, periodSeconds: interval });
  const plan = await ditto.preparePublish(client, { network, manifest: { ...manifest, grant }, after: creation, deposit: GAS_DEPOSIT });
  find("#review ul").replaceChildren(...[...plan.permits, ...plan.warnings].map((sentence) => element("li", sentence)));
  find("#review").hidden = false;
  find("#review button").onclick = guarded(async () => {
    await ditto.sendPlan(client, { network, plan });
    find("#review").hidden = true;
    await list(connection);
  });
}

async function list(connection: Connection) {
  const workflows = await ditto.listWorkflows(connection.client, { network, account: connection.creation.account });
  const cards = await Promise.all(workflows.map((workflow) => card(connection, workflow)));
  find("#payments").replaceChildren(...(cards.length > 0 ? cards : [element("p", "You have no payments.")]));
}

async function card(connection: Connection, { id, name, state, successes, failing, hindrances, grant }: Listed) {
  const [{ client }, article] = [connection, document.createElement("article")];
  article.append(element("h2", name ?? `Workflow ${id}`), element("p", `${failing ? hindrances.join(" ") : `It is ${state}.`} Payments made: ${successes}.`));
  if (grant?.token && grant.state === "active") {
    const decimals = await client.readContract({ address: grant.token, abi: erc20Abi, functionName: "decimals" });
    article.append(element("p", `Left of this period's allowance: ${formatUnits(grant.left, decimals)}.`));
  }
  const actions = { ...(state === "paused" ? { Resume: ditto.resumeWorkflow } : { Pause: ditto.pauseWorkflow }), Cancel: ditto.cancelWorkflow };
  for (const [label, action] of Object.entries(actions)) {
    const onclick = guarded(() => action(client, { network, id }).then(() => list(connection)));
    article.append(Object.assign(element("button", label), { onclick }));
  }
  return article;
}

/** Runs one action at a time, and shows its error. */
function guarded(action: () => Promise<void>) {
  return async (event: Event) => {
    event.preventDefault();
    [document.body.inert, find("[role=alert]").textContent] = [true, ""];
    await action().catch((error) => {
      find("[role=alert]").textContent = error.shortMessage ?? error.message;
    });
    document.body.inert = false;
  };
}

const form = find<HTMLFormElement>("form");
form.onsubmit = guarded(() => review(Object.fromEntries(new FormData(form) as never) as Payment));
form.oninput = () => {
  find("#review").hidden = true;
};
find("#show").onclick = guarded(async () => list(await connect()));
