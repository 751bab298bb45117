// Every action is planned twice at the same block, by the package and by the command line, and the bytes must be equal.
import { readFileSync } from "node:fs";
import { resolve } from "node:path";
import * as actions from "@ditto/workflow/actions";
import { parse, stringify } from "smol-toml";
import { createWalletClient, custom, hexToString, parseAbi, toFunctionSelector, toHex, zeroHash } from "viem";
import { afterAll, beforeAll, expect, test } from "vitest";
import { directory, workflow, workflowJson } from "./support/commands";
import { type Devnet, type User, connect, copyChain, keyOf } from "./support/devnet";
import { unlimited } from "./support/limits";

const [payee, other, token, second] = ["2", "3", "4", "5"].map((digit) => `0x${digit.repeat(40)}` as const);
const script = "export default { run() {} };\n";
const transfer = { target: token, call: "transfer(address to, uint256 amount)" };
const daily = (target: string) => ({ ...transfer, target, budget: { amount: "amount", per_day: 100 } });
const policy = (allow: object[], more = {}) => ({ policy: { max_fee_per_gas: "100 gwei", allow, ...more } });
/** One account publishes and edits many similar workflows. */
const accept = ["duplicate", "edit_drops_work", "edit_pays_again", "schedule_too_often"];
const event = {
  signature: "Sent(address indexed from, string indexed memo, int8 indexed kind, uint value)",
  contractAddress: token,
  chainId: 31337,
};
const onchain = (abi: string, condition: string, value: unknown, more = {}) => ({
  onchain: { target: token, chainId: 31337, abi, args: [], onchainCondition: { condition, value }, ...more },
});

const chain = await copyChain();
let devnet: Devnet;
let network: actions.Network;
let user: User;

/** Gives an address code that returns eight words of zeros. */
const giveCode = (address: `0x${string}`) => user.client.setCode({ address, bytecode: "0x6101006000f3" });

beforeAll(async () => {
  devnet = await connect(chain.file);
  network = devnet.network;
  user = await devnet.user("actions");
  for (const address of [token, second]) await giveCode(address);
});
afterAll(chain.stop);

const manifestOf = (fields: object) =>
  unlimited({
    name: "test",
    account: user.account,
    triggers: [{ cron: "0 9 * * *" }],
    ...policy([transfer]),
    ...fields,
    ...devnet.tables,
  });

async function expectSame(plan: actions.Plan, dir: string, ...command: string[]) {
  const file = `${directory({ unsigned: '{ "transactions": [] }' })}/unsigned`;
  await workflowJson(dir, ...command, "--unsigned", file);
  const words = ({ from, to, value, data }: Record<string, string>) => [
    from.toLowerCase(),
    to.toLowerCase(),
    value,
    data.slice(0, 10),
    ...(data.slice(10).match(/.{1,64}/g) ?? []),
  ];
  expect(plan.transactions.map((call) => words({ ...call, from: plan.from, value: toHex(call.value) }))).toEqual(
    JSON.parse(readFileSync(file, "utf8")).transactions.map(words),
  );
}

async function publish(fields: object, { client } = user, flag?: "--keep-state" | "--reset-state") {
  const manifest = manifestOf(fields);
  const dir = directory({ "workflow.toml": stringify(manifest), "workflow.ts": script });
  const code =
    "code" in fields
      ? readFileSync(resolve(dir, (await workflowJson(dir, "build")).file), "utf8")
      : manifest.steps
        ? undefined
        : script;
  const parameters = {
    network,
    manifest,
    code,
    accept,
    keepState: flag === "--keep-state",
    resetState: flag === "--reset-state",
  };
  await expectSame(
    await actions.preparePublish(client, parameters),
    dir,
    "publish",
    "--accept",
    accept.join(),
    ...(flag ? [flag] : []),
  );
  return actions.publishWorkflow(client, parameters);
}

async function change(command: "pause" | "resume" | "cancel", id: bigint, { client } = user, until?: string) {
  const prepare = { pause: actions.preparePause, resume: actions.prepareResume, cancel: actions.prepareCancel }[
    command
  ];
  await expectSame(
    await prepare(client, { network, id, until }),
    ".",
    command,
    `${id}`,
    "--network",
    devnet.file,
    ...(until ? ["--until", until] : []),
  );
  const send = { pause: actions.pauseWorkflow, resume: actions.resumeWorkflow, cancel: actions.cancelWorkflow }[
    command
  ];
  return send(client, { network, id, until });
}

async function wait(seconds: number) {
  await user.client.increaseTime({ seconds });
  await user.client.mine({ blocks: 1 });
}

test.each(["dca", "stop-loss", "trailing-stop", "aave-rescue", "payroll", "pyth-update"])(
  "publishes the example %s",
  async (name) => {
    const text = readFileSync(`examples/${name}/workflow.toml`, "utf8")
      .replaceAll(`0x${"1".repeat(40)}`, user.account)
      .replaceAll("chainId = 1", "chainId = 31337");
    for (const [, path] of text.matchAll(/target = "\$(args\.[\w.]+)"/g)) {
      await giveCode(path.split(".").reduce<unknown>((table, key) => Object(table)[key], parse(text)) as `0x${string}`);
    }
    await publish({ ...parse(text), code: resolve(`examples/${name}/workflow.ts`) });
  },
);

test.each(
  Object.entries({
    'arguments "é"': {
      args: { b: [1, 2.5, { z: true, a: 'é\n"' }], a: "5", 10: 1, 9: 2, B: -1 },
      count: 3,
      interval: 60,
      late_hours: 0,
      earlier: { count: 1, last: "2026-01-01T00:00:00+01:00" },
    },
    window: {
      valid_after: "2090-01-01T00:00:00Z",
      valid_until: 4_000_000_000,
      triggers: [{ cron: "@weekly" }, { every: 3, phase: 2 }],
      overlap: true,
    },
    schedules: {
      triggers: [{ cron: " 0  9 */2 jan-jun MON-SUN", time_zone: "Asia/Kolkata" }, { cron: "* * 1,L * *" }],
    },
    events: {
      any_event: true,
      triggers: [
        { event: { ...event, filter: { memo: "rent", kind: [1, "-2"] } } },
        { event: { ...event, filter: { from: [other, payee] } } },
      ],
    },
    conditions: {
      triggers: [
        onchain("name() returns (string)", "ONE_OF", ["a", "b"]),
        { onchain: { target: token, chainId: 31337, abi: "ready()", args: [] } },
        {
          ...onchain("f((address a, uint b), bytes[]) returns (uint[2], bytes, int24 tick)", "GREATER_THAN", "-5", {
            result: "tick",
            args: [{ a: payee, b: 1 }, ["0xAB"]],
          }),
          rearm_at: "-9",
        },
      ],
    },
    feeds: {
      feeds: { nav: { signer: payee }, eth: { pyth: keyOf("eth"), signers: [other, payee], threshold: 2 } },
      triggers: [{ feed: "nav" }, { feed: "eth" }],
    },
    limits: policy(
      [
        {
          target: token,
          call: "f(bytes, uint8[2], address a, address b, (uint n, bool y) s)",
          where: { b: [other, payee], a: [other, payee, other], s: { n: { min: 1, max: 5 }, y: [true, false] } },
        },
        { target: token, call: "0x12345678", max_value: "1_000 gwei" },
        { target: payee, max_value: "0.1 ether", budget: { per_run: "0.1 ether", per_day: "1 ether" } },
      ],
      { max_value: "1 ether", max_call_gas: 90_000, max_fees_per_day: "0.5 ether" },
    ),
    "separate budgets": {
      steps: [payee, other].map((to, index) => ({ target: token, abi: transfer.call, args: [to, 7 + index] })),
      ...policy([
        { ...daily(token), where: { to: payee } },
        { ...daily(token), where: { to: [other, second] } },
      ]),
    },
    confirmations: { confirmation_seconds: 24, triggers: [{ event }] },
    "too many rules for the chain": policy(
      Array.from({ length: 33 }, (_, index) => ({ target: token, call: `f${index}()` })),
      { enforce_on_chain: false },
    ),
    "state and paymaster": { state: true, paymaster: { address: second, verification_gas: 60_000, data: "0xAB" } },
    "state without limits": { state: true, ...policy([transfer], { enforce_on_chain: false }) },
    steps: {
      steps: [
        ...[payee, other, payee].map((to) => ({ target: token, abi: transfer.call, args: [to, "7"] })),
        { target: payee, abi: "", value: "5" },
      ],
      ...policy(
        [
          { ...transfer, where: { amount: { max: 9 } } },
          { target: payee, max_value: 5 },
        ],
        { max_value: 5 },
      ),
    },
  }),
)("publishes %s once", async (name, fields) => {
  const { id } = await publish({ name, ...fields });
  const again = await actions.publishWorkflow(user.client, {
    network,
    manifest: manifestOf({ name, ...fields }),
    code: "steps" in fields ? undefined : `\uFEFF${script.replace("\n", "\r\n")}`,
  });
  expect(again).toMatchObject({ id, hashes: [] });
});

test("edits keep budgets and pauses, and take over the same runs", async () => {
  const name = "edited";
  const due = new Date(Number((await user.client.getBlock()).timestamp + 600n) * 1000);
  const [minute, hour] = [due.getUTCMinutes(), due.getUTCHours()];
  const triggers = [{ cron: `${minute} ${hour} * * *` }];
  await publish({ name, triggers, ...policy([daily(token)]) });
  await wait(900);
  await publish({ name, triggers, ...policy([daily(second), daily(token)]) });
  const inTokyo = await publish({
    name,
    triggers: [{ cron: `${minute} ${(hour + 9) % 24} * * *`, time_zone: "asia/tokyo" }],
    ...policy([daily(second)]),
  });
  expect(inTokyo.warnings.join()).toContain("takes over the open run");
  const moved = await publish({ name, triggers: [{ cron: `${(minute + 1) % 60} * * * *` }, { event }] });
  expect(moved.warnings.join()).toContain("drops the open run");
  await change("pause", moved.id);
  const { id } = await publish({
    name,
    triggers: [{ event }],
    valid_until: 4_000_000_000,
    ...policy([transfer], { enforce_on_chain: false }),
  });
  await change("pause", id, user, "2090-01-01T00:00:00Z");
  await change("resume", id);
  await change("cancel", id);
  await change("cancel", (await publish({ name })).id);
});

test("a cancellation ends the session, and a new order does not inherit a count silently", async () => {
  const order = { name: "order", count: 5, earlier: { count: 3, last: "2026-01-01T00:00:00Z" } };
  const { id } = await publish(order);
  expect(await actions.prepareCancel(user.client, { network, id })).toMatchObject({ waitSeconds: 0 });
  await change("cancel", id);
  const again = { network, manifest: manifestOf(order), code: script, accept };
  await expect(actions.preparePublish(user.client, again)).rejects.toMatchObject({
    diagnostics: [{ code: "inherits_count" }],
  });
  const { permits } = await actions.preparePublish(user.client, { ...again, keepState: true });
  expect(permits.join()).toContain("2 runs left");
});

test("budgets for one token stay with their recipients", async () => {
  for (const recipients of [
    [payee, other],
    [other, payee],
    [second, other],
  ])
    await publish({ name: "recipients", ...policy(recipients.map((to) => ({ ...daily(token), where: { to } }))) });
});

test("state and crossing continue through edits, and start fresh after a cancellation", async () => {
  const fields = (n: number) => ({
    name: "stop",
    state: true,
    args: { n },
    session_key: payee,
    triggers: [{ ...onchain("f() returns (int)", "LESS_THAN", 5), once_per_crossing: true }],
  });
  const registry = {
    address: network.registry as `0x${string}`,
    abi: parseAbi([
      "function saveState(address, bytes)",
      "function stateOf(address, address) view returns (bytes)",
      "function workflowOf(uint64) view returns ((address, bytes32, address, (uint8, bytes)[], bytes, uint48, uint48))",
    ]),
  };
  async function after(isCancelled: boolean, flag?: "--keep-state" | "--reset-state") {
    await user.client.impersonateAccount({ address: user.account });
    await user.client.writeContract({
      ...registry,
      account: user.account,
      functionName: "saveState",
      args: [payee, "0x31"],
    });
    await wait(10);
    if (isCancelled) await actions.cancelWorkflow(user.client, { network, id });
    ({ id } = await publish(fields(Number(id)), user, flag));
    const args = JSON.parse(
      hexToString((await user.client.readContract({ ...registry, functionName: "workflowOf", args: [id] }))[4]),
    );
    return [
      await user.client.readContract({ ...registry, functionName: "stateOf", args: [user.account, payee] }),
      args.$ditto.armed_from,
    ];
  }
  let { id } = await publish(fields(0));
  expect(await after(true, "--keep-state")).toEqual(["0x31", undefined]);
  const [state, slot] = await after(true);
  expect([state, slot]).toEqual(["0x", expect.any(Number)]);
  expect(await after(false)).toEqual(["0x31", slot]);
  expect(await after(false, "--reset-state")).toEqual(["0x", slot]);
});

test("a new user creates an account, deposits, withdraws and revokes", async () => {
  const client = await devnet.wallet("new user");
  const [owner, flags] = [client.account.address, ["--network", devnet.file]];
  const plan = await actions.prepareAccount(client, { network, owner, salt: 3 });
  const [{ account }, send] = [plan, (plan: actions.Plan) => actions.sendPlan(client, { network, plan })];
  await expectSame(plan, ".", "account", "new", "--owner", owner, "--salt", "3", ...flags);
  await expect(actions.prepareDeposit(client, { network, account, amount: 5 })).rejects.toMatchObject({
    field: "account",
  });
  await send(plan);
  expect(await actions.prepareAccount(client, { network, owner, salt: 3 })).toMatchObject({
    account,
    transactions: [],
  });
  await send(await actions.prepareDeposit(client, { network, account, amount: "1 ether" }));
  await actions.publishWorkflow(client, { network, manifest: manifestOf({ account }), code: script });

  const to = toHex(0xfeed, { size: 20 });
  const withdrawal = await actions.prepareWithdraw(client, { network, account, to, amount: "5 gwei" });
  await expectSame(withdrawal, ".", "withdraw", "--account", account, "--to", to, "--amount", "5 gwei", ...flags);
  await send(withdrawal);
  await expect(send(withdrawal)).rejects.toThrow();
  expect(await client.getBalance({ address: to })).toBe(5_000_000_000n);
  const revocation = await actions.prepareRevoke(client, { network, account });
  await expectSame(revocation, ".", "revoke", "--account", account, ...flags);
  await send(revocation);
  expect(await actions.listWorkflows(client, { network, account })).toMatchObject([{ state: "revoked" }]);
});

test("an owner that is a contract gets one batch, and no single transaction", async () => {
  const owner = toHex(0x5afe, { size: 20 });
  await Promise.all([
    giveCode(owner),
    user.client.impersonateAccount({ address: owner }),
    user.client.setBalance({ address: owner, value: 10n ** 20n }),
  ]);
  const batches: unknown[][] = [];
  async function request({ method, params }: { method: string; params: [{ calls: object[] }] }) {
    if (method === "wallet_getCallsStatus") return { status: 200, atomic: true, receipts: batches[Number(params[0])] };
    expect(method).not.toBe("eth_sendTransaction");
    if (method !== "wallet_sendCalls") return user.client.request({ method, params } as never);
    const receipts = [];
    for (const call of params[0].calls) {
      const hash = await user.client.request({ method: "eth_sendTransaction", params: [{ ...call, from: owner }] });
      await user.client.waitForTransactionReceipt({ hash });
      receipts.push(await user.client.request({ method: "eth_getTransactionReceipt", params: [hash] }));
    }
    return { id: `${batches.push(receipts) - 1}` };
  }
  const client = createWalletClient({ account: owner, transport: custom({ request }, { retryCount: 0 }) });
  const plan = await actions.prepareAccount(client, { network, owner });
  await actions.sendPlan(client, { network, plan });
  const { id } = await actions.publishWorkflow(client, {
    network,
    manifest: manifestOf({ account: plan.account }),
    code: `${script}// not uploaded yet\n`,
  });
  expect(await actions.listWorkflows(client, { network, account: plan.account })).toMatchObject([
    { id, state: "active" },
  ]);
  expect(batches).toHaveLength(2);
  // An upload that may fill a block shares no batch.
  const small = { to: payee, value: 0n, data: "0x" } as const;
  await actions.sendPlan(client, {
    network,
    plan: { ...plan, transactions: [small, { ...small, gas: 50_000_000n }, small, small] },
  });
  expect(batches.slice(2).map((batch) => batch.length)).toEqual([1, 1, 2]);
});

test("without a dry run, commands warn of a payment that lacks funds", async () => {
  const steps = [{ target: payee, abi: "", value: `${10n ** 21n}` }];
  const { id } = await publish({
    name: "rent",
    steps,
    ...policy([{ target: payee, max_value: "1000 ether" }], { max_value: "1000 ether" }),
  });
  for (const command of [
    ["status", "--no-run"],
    ["watch", "--once"],
  ]) {
    await expect(workflow(".", ...command, `${id}`, "--network", devnet.file)).rejects.toThrow(
      /next\s+payment\s+needs\s+1,000\s+ether/,
    );
  }
});

test("the eighteenth version names sixteen earlier ones", async () => {
  for (let n = 0; n < 17; n++)
    await actions.publishWorkflow(user.client, {
      network,
      manifest: manifestOf({ name: "often", args: { n } }),
      code: script,
      accept,
    });
  await publish({ name: "often" });
});

test("a wallet that delegates publishes, pauses and cancels; a full account makes room", async () => {
  const client = await devnet.wallet("delegating");
  const wallet = { client, account: client.account.address, key: `${directory({ key: keyOf("delegating") })}/key` };
  await workflow(
    ".",
    "account",
    "prepare",
    "--account",
    wallet.account,
    "--network",
    devnet.file,
    "--key",
    wallet.key,
    "--yes",
  );
  const abi = parseAbi(["function enableSession((address, uint48, uint48, bytes32))"]);
  for (let n = 1; n <= 64; n++) {
    await client.writeContractSync({
      address: network.validatorModule as `0x${string}`,
      abi,
      functionName: "enableSession",
      args: [[toHex(n, { size: 20 }), 0, n === 9 ? 1 : 0, zeroHash]],
    });
  }
  const { id } = await publish({ account: wallet.account }, wallet);
  await expect(
    actions.preparePublish(client, {
      network,
      manifest: manifestOf({ account: wallet.account, name: "more" }),
      code: script,
    }),
  ).rejects.toThrow("all of its 64 sessions");
  await change("pause", id, wallet);
  await change("cancel", id, wallet);
});

test("lists what the command line lists", async () => {
  await change("pause", (await publish({ name: "paused" })).id);
  await publish({
    name: "expires",
    triggers: [{ every: 1 }],
    valid_until: Number((await user.client.getBlock()).timestamp) + 600,
  });
  await publish({ name: "waits", valid_after: 4_000_000_000 });
  await wait(700);
  const listed = await actions.listWorkflows(user.client, { network, account: user.account, all: true });
  const { workflows } = await workflowJson(
    ".",
    "list",
    "--all",
    "--no-run",
    "--account",
    user.account,
    "--network",
    devnet.file,
  );
  expect(workflows).toMatchObject(listed.map(({ id, name, state }) => ({ workflow: Number(id), name, state })));
  expect(listed.map(({ state }) => state)).toEqual(expect.arrayContaining(["paused", "expired", "waiting"]));
});

test("an endpoint's limits and failures never cause a second publication", async () => {
  const { id } = await publish({ name: "endpoints" });
  const parameters = { network, manifest: manifestOf({ name: "endpoints" }), code: script };
  const through = (intercept: (method: string, first: Record<string, string>) => unknown) =>
    createWalletClient({
      transport: custom(
        { request: async (request) => intercept(request.method, request.params?.[0]) || user.client.request(request) },
        { retryCount: 0 },
      ),
    });
  const failure = () => Promise.reject({ code: -32603, message: "internal error" });
  const paging = through(
    (method, filter) => method === "eth_getLogs" && Number(filter.toBlock) - Number(filter.fromBlock) > 9 && failure(),
  );
  expect(await actions.preparePublish(paging, parameters)).toMatchObject({ id, transactions: [] });
  // A node that is adding a block may count that block's workflows too.
  const counting = { to: network.registry, data: toFunctionSelector("count()") };
  const count = BigInt((await user.client.call(counting)).data as string);
  const ahead = through(
    (method, call) => method === "eth_call" && call.data === counting.data && toHex(count + 50n, { size: 32 }),
  );
  expect(await actions.preparePublish(ahead, parameters)).toMatchObject({ id, transactions: [] });
  const pruned = through((method) => method === "eth_getLogs" && []);
  expect(await actions.preparePublish(pruned, parameters)).toMatchObject({ id, transactions: [] });
  expect((await actions.prepareCancel(pruned, { network, id })).calls).toHaveLength(2);
  await expect(
    actions.preparePause(
      through((method) => method === "eth_call" && failure()),
      { network, id },
    ),
  ).rejects.toMatchObject({
    name: "ContractFunctionExecutionError",
    message: expect.stringContaining("internal error"),
  });
  await expect(
    actions.preparePublish(
      through((method) => method === "eth_chainId" && "0x1"),
      parameters,
    ),
  ).rejects.toThrow("switch to chain 31337");
  await expect(actions.pauseWorkflow(await devnet.wallet("stranger"), { network, id })).rejects.toThrow(
    `connect ${user.client.account.address}`,
  );
});

test.each([
  ["manifest.cuont", { cuont: 1 }],
  ["account", { account: payee }],
  ["valid_until", { valid_until: 1_900_000_000_000 }],
  ["args.amount", { args: { amount: 1e18 } }],
  ["args.to", { args: { to: "0xA0B86991c6218b36c1d19D4a2e9Eb0cE3606eB48" } }],
  ["args", { args: { text: "x".repeat(9000) } }],
  ...["61 * * * *", "0 0 * *", "5/10 * * * *", "*/0 * * * *", "0 22-2 * * *", "0 0 * * 1#2", "0 0 * FOO *"].map(
    (cron) => ["triggers[0].cron", { triggers: [{ cron }] }],
  ),
  ["triggers[0].time_zone", { triggers: [{ cron: "@daily", time_zone: "Berlin" }] }],
  ["triggers[0].cron", { triggers: [{ cron: "0 0 30 2 *" }] }],
  ["triggers", { triggers: [{ cron: "0 9 * * *" }, { cron: "0 18 * * *" }] }],
  ["triggers[0].event.filter.value", { triggers: [{ event: { ...event, filter: { value: 1 } } }] }],
  [
    "triggers[0].rearm_at",
    { triggers: [{ ...onchain("f() returns (int)", "LESS_THAN", 5), once_per_crossing: true, rearm_at: "4" }] },
  ],
  ["feeds.nav", { triggers: [{ feed: "nav" }] }],
  ["overlap", { overlap: true, state: true }],
  ["policy.max_fee_per_gas", policy([transfer], { max_fee_per_gas: "1,5 gwei" })],
  [
    "policy.allow[1]",
    policy([
      { ...transfer, where: { to: [payee, other] } },
      { ...transfer, where: { to: other } },
    ]),
  ],
  ["policy.allow[0].where.too", policy([{ ...transfer, where: { too: payee } }])],
  ["policy.allow[0].budget.per_day", policy([{ ...transfer, budget: { amount: 1, per_day: 0 } }])],
] as [string, object][])("both refuse a mistake in %s (%#)", async (field, fields) => {
  const manifest = manifestOf(fields);
  await expect(actions.preparePublish(user.client, { network, manifest, code: script })).rejects.toMatchObject({
    field,
  });
  await expect(
    workflow(directory({ "workflow.toml": stringify(manifest), "workflow.ts": script }), "publish", "--dry-run"),
  ).rejects.toThrow(field.replace("manifest.", "").split(/\W/)[0]);
});

test("both refuse a script without daily limits", async () => {
  const manifest = { ...manifestOf({ name: "open" }), ...policy([transfer]) } as actions.Manifest;
  await expect(actions.preparePublish(user.client, { network, manifest, code: script, accept })).rejects.toMatchObject({
    field: "policy",
    message: expect.stringMatching(/max_fees_per_day.*per_day/s),
  });
  const files = directory({ "workflow.toml": stringify(manifest), "workflow.ts": script });
  await expect(workflow(files, "publish", "--dry-run")).rejects.toThrow("max_fees_per_day");
});

test("both refuse an empty script", async () => {
  const manifest = manifestOf({});
  await expect(actions.preparePublish(user.client, { network, manifest, code: "" })).rejects.toMatchObject({
    field: "code",
  });
  await expect(
    workflow(directory({ "workflow.toml": stringify(manifest), "workflow.ts": "" }), "publish", "--dry-run"),
  ).rejects.toThrow("workflow.ts has no code");
});

test("both refuse a risk until it is accepted by its own code", async () => {
  const { account } = await devnet.user("risks");
  const manifest = manifestOf({
    account,
    triggers: [onchain("f() returns (uint80 round, int answer)", "LESS_THAN", 5)],
  });
  const prepare = (...accept: string[]) =>
    actions.preparePublish(user.client, { network, manifest, code: script, accept });
  await expect(prepare()).rejects.toBeInstanceOf(actions.RefusalError);
  await expect(prepare("duplicate")).rejects.toMatchObject({ diagnostics: [{ code: "unnamed_result" }] });
  await expect(prepare("repeats")).rejects.toMatchObject({ field: "accept" });
  expect((await prepare("unnamed_result")).warnings.join()).toContain("it compares the first result");
  const files = directory({ "workflow.toml": stringify(manifest), "workflow.ts": script });
  await expect(workflow(files, "publish", "--dry-run")).rejects.toThrow("--accept unnamed_result");
  expect(await workflow(files, "publish", "--dry-run", "--accept", "unnamed_result")).toContain("nothing was sent");
});

test("the package refuses a definite mistake in a script", async () => {
  const code = "export default { run: (ctx) => [{ to: ctx.account, value: 10000000000000000001 }] };";
  await expect(
    actions.preparePublish(user.client, { network, manifest: manifestOf({ name: "mistake" }), code, accept }),
  ).rejects.toMatchObject({ name: "RefusalError", message: expect.stringContaining("beyond 2^53") });
});
