// Closing an account, ending grants, and the habits of real wallets, on a chain without operators.
import { readFileSync } from "node:fs";
import * as actions from "@ditto/workflow/actions";
import { stringify } from "smol-toml";
import {
  type Address,
  type Hex,
  createWalletClient,
  custom,
  encodeFunctionData,
  encodePacked,
  erc20Abi,
  isAddressEqual,
  parseEther,
  toHex,
  zeroHash,
} from "viem";
import { afterAll, expect, test } from "vitest";
import { directory, root, workflow, workflowJson } from "./support/commands";
import { connect, copyChain, keyOf } from "./support/devnet";
import { unlimited } from "./support/limits";
import { deployMetaMask, manager, metaMask } from "./support/metamask";

const DAY = 86_400;
const TRANSFER = "transfer(address to, uint256 amount)";
const REVERTS = "0x5f5ffd";
const payee = `0x${"2".repeat(40)}` as const;
const chain = await copyChain();
afterAll(chain.stop);
const devnet = await connect(chain.file);
const { network } = devnet;
const demo = JSON.parse(readFileSync(`${root}/abi/DemoToken.json`, "utf8"));
const bank = await devnet.wallet("funds");
await deployMetaMask(bank);
const token = await newToken();

async function newToken() {
  const hash = await bank.deployContract({
    abi: demo.abi,
    bytecode: demo.bytecode.object ?? demo.bytecode,
    args: ["Dollar", "USD"],
  });
  return (await bank.waitForTransactionReceipt({ hash })).contractAddress as Address;
}
const mint = (to: Address, amount: bigint, address = token) =>
  bank.writeContractSync({ address, abi: demo.abi, functionName: "mint", args: [to, amount] });
const has = (holder: Address, address = token) =>
  bank.readContract({ address, abi: erc20Abi, functionName: "balanceOf", args: [holder] });
const depositOf = (account: Address) => has(account, network.entryPoint as Address);
const states = async (account: Address) =>
  (await actions.listWorkflows(bank, { network, account, all: true })).map(({ state }) => state);

/** A user with MetaMask and 1,000 units. `habits[method]` replaces the wallet's answer. */
async function newUser(name: string) {
  const key = await devnet.wallet(`funds ${name}`);
  const owner = key.account.address;
  const provider = await metaMask(key);
  await mint(owner, 1000n);
  const habits = {} as Record<string, (params, usual) => unknown>;
  async function request({ method, params }) {
    const usual = (given = params) => provider.request({ method, params: given });
    return habits[method] ? habits[method](params, usual) : usual();
  }
  const client = createWalletClient({
    account: owner,
    transport: custom({ request }, { retryCount: 0 }),
    pollingInterval: 50,
  });
  const after = await actions.prepareAccount(client, { network, owner });
  const { account } = after;
  const flags = ["--network", chain.file, "--key", `${directory({ key: keyOf(`funds ${name}`) })}/key`];
  const grant = (amount: bigint, periodSeconds = DAY) =>
    actions.requestGrant(client, { network, account, token, amount, periodSeconds });
  const publication = (more = {}) => ({ network, manifest: paying(account, more), after, deposit: "1 ether" });
  const publish = (more = {}) => actions.publishWorkflow(client, publication(more));
  return { key, owner, provider, habits, client, account, flags, grant, publication, publish };
}

const paying = (account: Address, more = {}) =>
  unlimited({
    name: "rent",
    account,
    triggers: [{ cron: "0 9 * * *" }],
    steps: [{ target: token, abi: TRANSFER, args: [payee, "5"] }],
    policy: { max_fee_per_gas: "100 gwei", allow: [{ target: token, call: TRANSFER, where: { to: payee } }] },
    ...more,
    ...devnet.tables,
  });

/** Makes a call as a run would, and returns whether it worked. */
async function asAccount(account: Address, call) {
  await bank.impersonateAccount({ address: account });
  await bank.setBalance({ address: account, value: parseEther("1") });
  const hash = await bank.writeContract({ ...call, account, gas: 1_000_000n });
  return (await bank.waitForTransactionReceipt({ hash })).status === "success";
}

function redeem(account: Address, { context }: { context: Hex }) {
  const execution = encodePacked(
    ["address", "uint256", "bytes"],
    [token, 0n, encodeFunctionData({ abi: erc20Abi, functionName: "transfer", args: [account, 5n] })],
  );
  return asAccount(account, {
    ...manager,
    functionName: "redeemDelegations",
    args: [[context], [zeroHash], [execution]],
  });
}

test("plans and commands name a cancelled payment's grant, until it is ended", async () => {
  const { client, owner, account, flags, grant, publication, publish } = await newUser("cancel");
  const large = await grant(900n);
  const { id } = await publish({ grant: large });
  expect((await workflowJson(".", "cancel", `${id}`, "--dry-run", ...flags)).grants).toMatchObject([
    { allowance: "900", workflows: [] },
  ]);
  expect((await actions.cancelWorkflow(client, { network, id })).warnings.join()).toMatch(/still open.*To end it/);
  const small = await grant(5n);
  const next = publication({ name: "small", grant: small });
  const plan = await actions.preparePublish(client, next);
  expect(plan.grants).toMatchObject([{ allowance: 5n }, { allowance: 900n, wallet: owner }]);
  const shown = await workflowJson(directory({ "workflow.toml": stringify(next.manifest) }), "publish", "--dry-run");
  expect(shown).toMatchObject({
    first_run: plan.firstRun,
    diagnostics: expect.arrayContaining([expect.objectContaining({ code: "grant_open" })]),
  });
  await actions.sendPlan(client, { network, plan });
  await workflowJson(".", "account", "end-grants", "--account", account, ...flags);
  expect([await redeem(account, large), await redeem(account, small), await has(owner)]).toEqual([false, true, 995n]);
});

test("replacing and cancelling end a grant with its last user", async () => {
  const { client, account, grant, publication, publish } = await newUser("replace");
  const old = await grant(10n ** 20n);
  const shared = await grant(50n);
  await publish({ grant: { ...old, amount: 10n ** 20n } });
  const edit = await actions.publishWorkflow(client, { ...publication({ grant: shared }), endGrants: true });
  expect(edit.warnings.join()).not.toMatch(/another recipient|redeemDelegations/);
  const other = await actions.publishWorkflow(client, {
    ...publication({ name: "other", grant: shared }),
    accept: ["duplicate"],
  });
  await actions.cancelWorkflow(client, { network, id: edit.id, endGrants: true });
  expect([await redeem(account, old), await redeem(account, shared)]).toEqual([false, true]);
  await actions.cancelWorkflow(client, { network, id: other.id, endGrants: true });
  expect(await redeem(account, shared)).toBe(false);
});

test.each([
  ["periodSeconds", { periodDuration: 3600 }],
  ["amount", { periodAmount: "0x50" }],
  ["token", { tokenAddress: payee }],
  ["start", { startTime: 4_000_000_000 }],
])("a grant with another %s is reported, and can be ended", async (field, changes) => {
  const { client, account, habits, grant, publication } = await newUser(field);
  habits.wallet_requestExecutionPermissions = ([asked], usual) =>
    usual([{ ...asked, permission: { ...asked.permission, data: { ...asked.permission.data, ...changes } } }]);
  const changed = await grant(5n);
  expect(changed.warnings).toEqual([expect.stringContaining(field)]);
  if (field === "amount")
    expect((await actions.preparePublish(client, publication({ grant: changed }))).warnings[0]).toBe(
      changed.warnings?.[0],
    );
  const error = await actions
    .requestGrant(client, { network, account, token, amount: 5n, periodSeconds: DAY, exact: true })
    .catch((thrown) => thrown);
  expect(error.field).toBe(field);
  const ending = () => actions.prepareEndGrants(client, { network, account, contexts: [error.grant.context] });
  expect((await actions.sendPlan(client, { network, plan: await ending() })).hashes).toHaveLength(1);
  expect((await ending()).transactions).toEqual([]);
});

test("a token that refuses transfers of 0 is not listed as failing", async () => {
  const { client, account } = await newUser("zero");
  const picky = toHex(0x91c4n << 120n, { size: 20 });
  // It reverts if the last argument is 0, and otherwise returns 9.
  await bank.setCode({ address: picky, bytecode: "0x6020360335600b575f5ffd5b60095f5260205ff3" });
  const grant = await actions.requestGrant(client, { network, account, token: picky, amount: 5, periodSeconds: DAY });
  const after = await actions.prepareAccount(client, { network, owner: client.account.address });
  await actions.publishWorkflow(client, {
    network,
    after,
    deposit: "1 ether",
    manifest: paying(account, { steps: undefined, grant: { ...grant, amount: 5 } }),
    code: "export default { run() {} };",
  });
  expect(await actions.listWorkflows(client, { network, account })).toMatchObject([
    { failing: false, grant: { state: "active", left: 5n } },
  ]);
});

test.each(["package", "command line"])("the %s tops up, and closes an account", async (tool) => {
  const { key, client, owner, account, flags, grant, publication } = await newUser(tool);
  const bought = await newToken();
  const unnamed = await newToken();
  const to = keyOf(tool).slice(0, 42) as Address;
  const granted = await grant(5n);
  await actions.publishWorkflow(client, {
    ...publication({ steps: undefined, args: { bought }, grant: { ...granted, amount: 5 } }),
    code: "export default { run() {} };",
  });
  for (const address of [token, bought, unnamed]) await mint(account, 93n, address);
  await key.writeContractSync({ address: token, abi: erc20Abi, functionName: "approve", args: [account, 7n] });
  await asAccount(account, { address: bought, abi: erc20Abi, functionName: "approve", args: [payee, 8n] });
  await bank.setBalance({ address: account, value: 3n });
  const command = (...args: string[]) => workflowJson(".", "account", ...args, "--account", account, ...flags);
  await (tool === "package"
    ? actions.topUp(client, { network, account, amount: "2 ether" })
    : command("top-up", "--amount", "2 ether"));
  const close = () =>
    tool === "package"
      ? actions.closeAccount(client, { network, account, to, tokens: [unnamed] })
      : command("close", "--to", to, "--token", unnamed);
  const closed = await close();
  expect(closed).toMatchObject({ stuck: [], grants: [] });
  expect(closed.allowances.map(({ amount }) => Number(amount))).toEqual([7, 8]);
  expect([
    await has(to),
    await has(to, bought),
    await has(to, unnamed),
    await bank.getBalance({ address: to }),
  ]).toEqual([93n, 93n, 93n, parseEther("3") + 3n]);
  const nonce = await bank.getTransactionCount({ address: owner });
  await close();
  expect([
    await states(account),
    await bank.getTransactionCount({ address: owner }),
    await redeem(account, granted),
  ]).toEqual([["cancelled"], nonce, false]);
});

test.each([
  ["reverts", REVERTS],
  ["uses all gas", "0xfe"],
] as const)("closing stops everything if a token %s after the plan was made", async (name, bytecode) => {
  const { client, owner, account, publish } = await newUser(name);
  const broken = await newToken();
  await publish();
  for (const address of [token, broken]) await mint(account, 50n, address);
  const plan = await actions.prepareClose(client, { network, account, tokens: [broken] });
  await bank.setCode({ address: broken, bytecode });
  await actions.sendPlan(client, {
    network,
    plan: await actions.prepareSend(client, { network, account, to: payee, token, amount: 5 }),
  });
  await actions.sendPlan(client, { network, plan });
  expect(await states(account)).toEqual([expect.stringMatching(/cancelled|revoked/)]);
  await actions.closeAccount(client, { network, account, plan });
  expect([await has(owner), await depositOf(account), await states(account)]).toEqual([1045n, 0n, ["cancelled"]]);
});

test("closing lists the funds that the recipient refuses", async () => {
  const { client, account, publish } = await newUser("refusing");
  const to = toHex(0xdeadn << 120n, { size: 20 });
  await bank.setCode({ address: to, bytecode: REVERTS });
  await publish();
  await mint(account, 4n);
  await expect(actions.prepareClose(client, { network, account, to: token })).rejects.toMatchObject({ field: "to" });
  expect((await actions.closeAccount(client, { network, account, to })).stuck).toMatchObject([
    { amount: parseEther("1") },
  ]);
  expect([await has(to), await states(account)]).toEqual([4n, ["cancelled"]]);
});

test("a delegated wallet that takes no data for its own address publishes, pauses and closes, and keeps its funds", async () => {
  const { client, owner, habits, flags } = await newUser("delegated");
  await workflow(".", "account", "prepare", "--account", owner, "--replace", "--yes", ...flags);
  habits.wallet_getCapabilities = () => ({});
  habits.eth_sendTransaction = ([{ to }], usual) =>
    isAddressEqual(to, owner) ? Promise.reject({ code: -32602, message: "no data to own accounts" }) : usual();
  const { id } = await actions.publishWorkflow(client, { network, manifest: paying(owner), deposit: "5 ether" });
  await actions.pauseWorkflow(client, { network, id });
  expect(await states(owner)).toEqual(["paused"]);
  const plan = await actions.prepareClose(client, { network, account: owner });
  // The deposit shrinks, as after a last run.
  await actions.sendPlan(client, {
    network,
    plan: await actions.prepareWithdraw(client, { network, account: owner, amount: 1 }),
  });
  const before = await bank.getBalance({ address: owner });
  await actions.closeAccount(client, { network, account: owner, plan });
  expect([await states(owner), await has(owner), await depositOf(owner)]).toEqual([["cancelled"], 1000n, 0n]);
  expect(await bank.getBalance({ address: owner })).toBeGreaterThan(before + parseEther("4.9"));
});

test("a wallet may cache the latest block, and leave out a batch's receipts", async () => {
  const { client, account, habits, publish } = await newUser("cached");
  const number = await bank.request({ method: "eth_blockNumber" });
  await bank.mine({ blocks: 9 });
  habits.eth_getBlockByNumber = ([tag, full], usual) => usual([tag === "latest" ? number : tag, full]);
  habits.wallet_getCallsStatus = async (_, usual) => ({ ...(await usual()), receipts: undefined });
  const { id } = await publish();
  await actions.pauseWorkflow(client, { network, id });
  expect(await actions.listWorkflows(client, { network, account })).toMatchObject([{ id, state: "paused" }]);
  await actions.resumeWorkflow(client, { network, id });
  expect(await states(account)).toEqual(["active"]);
});

test("a first grant waits for the wallet's upgrade", async () => {
  const { owner, habits, provider, grant, publish } = await newUser("upgrade");
  const bytecode = (await bank.getCode({ address: owner })) as Hex;
  await bank.setCode({ address: owner, bytecode: "0x" });
  let reads = 0;
  habits.eth_getCode = async ([address], usual) => {
    if (isAddressEqual(address, owner) && ++reads === 3) await bank.setCode({ address: owner, bytecode });
    return usual();
  };
  expect((await publish({ grant: await grant(5n) })).warnings).toEqual([]);
  expect(provider.confirmations).toHaveLength(2);
});

test("only a wallet that supports sponsors gets one, also for a single transaction", async () => {
  const { client, account, habits, publication } = await newUser("sponsor");
  const sponsor = { url: "https://paymaster.invalid", context: { policy: 1 } };
  const passed: unknown[] = [];
  habits.wallet_sendCalls = ([{ capabilities }], usual) => passed.push(capabilities?.paymasterService) && usual();
  const { id, warnings } = await actions.publishWorkflow(client, { ...publication(), sponsor });
  expect(warnings.at(-1)).toContain("does not support sponsors");
  for (const chainId of [network.chainId, 0]) {
    habits.wallet_getCapabilities = () => ({ [toHex(chainId)]: { paymasterService: { supported: true } } });
    await actions.sendPlan(client, {
      network,
      plan: await (chainId ? actions.preparePause : actions.prepareCancel)(client, { network, id }),
      sponsor,
    });
  }
  expect([passed, await states(account)]).toEqual([[undefined, sponsor, sponsor], ["cancelled"]]);
});

test("a batch that is too large is sent in halves, and a declined half reports the executed one", async () => {
  const { client, owner, habits } = await newUser("halves");
  const transactions = Array.from({ length: 11 }, () => ({ to: payee, value: 1n, data: "0x" }) as const);
  const plan = { ...(await actions.prepareAccount(client, { network, owner })), transactions };
  const sizes: number[] = [];
  habits.wallet_sendCalls = ([{ calls }], usual) => {
    sizes.push(calls.length);
    if (calls.length > 10) throw { code: 5740 };
    if (calls.length === 5) throw { code: 4001 };
    return usual();
  };
  await expect(actions.sendPlan(client, { network, plan })).rejects.toMatchObject({ hashes: [expect.any(String)] });
  expect(sizes).toEqual([11, 6, 5]);
});

test("a batch names its sender with a checksum, and outlasts an outage of the wallet's service", async () => {
  const { client, owner, account, habits, publication } = await newUser("outage");
  const senders: string[] = [];
  habits.wallet_sendCalls = ([{ from }], usual) => senders.push(from) && usual();
  let failures = 10;
  habits.wallet_getCallsStatus = (_, usual) => (failures-- > 0 ? Promise.reject(new Error("unavailable")) : usual());
  const lowerCase = createWalletClient({
    account: owner.toLowerCase() as Address,
    transport: custom(client, { retryCount: 0 }),
    pollingInterval: 50,
  });
  await actions.publishWorkflow(lowerCase, publication());
  expect([senders, await states(account)]).toEqual([[owner], ["active"]]);
});

// It moves the chain's clock by years, so it comes last.
test("MetaMask's contract pays each of 48 months within the retries", async () => {
  const { client, owner, account, grant, publication } = await newUser("monthly");
  // In an odd year, 30 January and the end of February fall into the first period.
  const year = (new Date().getUTCFullYear() + 2) | 1;
  const dueIn = (month: number) => Math.min(Date.UTC(year, month, 30, 9), Date.UTC(year, month + 1, 0, 9)) / 1000;
  await bank.setNextBlockTimestamp({ timestamp: BigInt(dueIn(0) - 600) });
  await bank.mine({ blocks: 1 });
  const granted = await grant(5n, 30 * DAY);
  const plan = await actions.preparePublish(client, publication({ grant: granted, ...actions.monthly(dueIn(0)) }));
  expect([plan.firstRun, plan.warnings.join()]).toEqual([dueIn(0), expect.stringContaining("up to three days late")]);
  await actions.sendPlan(client, { network, plan });
  let attempts = 0;
  for (let month = 0; month < 48; month++) {
    for (const hours of [0, 24, 48, 71]) {
      await bank.setNextBlockTimestamp({ timestamp: BigInt(dueIn(month) + hours * 3600) });
      attempts++;
      if (await redeem(account, granted)) break;
    }
  }
  expect(attempts).toBeGreaterThan(48);
  expect(await has(owner)).toBe(1000n - 48n * 5n);
});
