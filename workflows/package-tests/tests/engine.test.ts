// What lies between a dapp and the command line's code: JavaScript's values, wallets' endpoints, and both forms of the engine.
import * as actions from "@ditto/workflow/actions";
import {
  type Hex,
  concat,
  createWalletClient,
  custom,
  decodeFunctionData,
  encodeAbiParameters,
  encodeEventTopics,
  encodeFunctionResult,
  parseAbi,
  parseAbiItem,
  toFunctionSelector,
  toHex,
  zeroAddress,
  zeroHash,
} from "viem";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { Endpoint } from "../node_modules/@ditto/workflow/engine/endpoint.js";
import { directory, removeBuiltEngine, workflow } from "./support/commands";
import { type Devnet, type User, connect, copyChain } from "./support/devnet";
import { unlimited } from "./support/limits";

const [payee, token] = ["2", "4"].map((digit) => `0x${digit.repeat(40)}` as const);
const TRANSFER = "transfer(address to, uint256 amount)";
const chain = await copyChain();
let devnet: Devnet;
let network: actions.Network;
let user: User;

beforeAll(async () => {
  devnet = await connect(chain.file);
  network = devnet.network;
  user = await devnet.user("engine");
  // It answers every call with 6.
  await user.client.setCode({ address: token, bytecode: "0x600660005260206000f3" });
});
afterAll(chain.stop);

const manifestOf = (fields: object = {}) =>
  unlimited({
    name: "test",
    account: user.account,
    triggers: [{ cron: "@daily" }],
    steps: [
      { target: token, abi: TRANSFER, args: [payee, "5"] },
      { target: payee, abi: "", value: "1000000000" },
    ],
    policy: {
      max_fee_per_gas: "100 gwei",
      max_value: "1 ether",
      allow: [
        { target: token, call: TRANSFER },
        { target: payee, max_value: "1 ether" },
      ],
    },
    ...fields,
  });
/** The tests share an account, and their endpoints hide what its workflows still owe. */
const accept = ["duplicate", "edit_drops_work", "schedule_too_often", "triggers_itself"];
const prepare = (fields: object, client: Parameters<typeof actions.preparePublish>[0] = user.client) =>
  actions.preparePublish(client, { network, manifest: manifestOf(fields), accept });
const through = (request: (request: { method: string; params: never[] }) => Promise<unknown>) =>
  createWalletClient({ transport: custom({ request }, { retryCount: 0 }) });

test("JavaScript's values mean what their texts mean", async () => {
  const transfer = parseAbiItem(`function ${TRANSFER}`);
  const written = await prepare({ count: 3, valid_after: "2090-01-01T00:00:00Z", valid_until: 4_000_000_000 });
  const typed = await prepare({
    count: "3",
    interval: undefined,
    late_hours: null,
    valid_after: new Date("2090-01-01"),
    valid_until: 4_000_000_000n,
    triggers: [{ cron: "@DAILY" }],
    steps: [
      { target: token, abi: transfer, args: [payee, 5n] },
      { target: payee, abi: "", value: "1 gwei" },
    ],
    policy: {
      max_fee_per_gas: 10n ** 11n,
      max_value: 10n ** 18n,
      max_call_gas: 500_000n,
      allow: [
        { target: token, call: transfer },
        { target: payee, max_value: 10n ** 18n },
      ],
    },
  });
  expect(typed).toEqual(written);
});

test.each([
  ["steps[0].value", { steps: [{ target: payee, abi: "", value: 1e18 }] }],
  ["policy.max_fee_per_gas", { policy: { allow: [{ target: payee }] } }],
  ["policy.allow[0].target", { policy: { max_fee_per_gas: 1, allow: [{}] } }],
  ["triggers[0].crom", { triggers: [{ crom: "@daily" }] }],
  ["steps[0].target", { steps: [{ target: "0xA0B86991c6218b36c1d19D4a2e9Eb0cE3606eB48", abi: "" }] }],
  ...[undefined, null].map((to) => [
    "policy.allow[0].where.to",
    { policy: { max_fee_per_gas: 1, allow: [{ target: token, call: TRANSFER, where: { to } }] } },
  ]),
  ["policy.allow[0].budget", { policy: { max_fee_per_gas: 1, allow: [{ target: payee, budget: null }] } }],
  ["policy.allow[0].budget.per_run", { policy: { max_fee_per_gas: 1, allow: [{ target: payee, budget: {} }] } }],
  ["triggers[0].cron", { triggers: [{ cron: "0 9 30 2 *" }] }],
  ["triggers[0].every", { triggers: [{ every: 0 }] }],
  ["triggers[0].phase", { triggers: [{ every: 5, phase: 5 }] }],
  ["steps[0].args[0]", { steps: [{ target: token, abi: "f(uint8 x)", args: [256] }] }],
  ["args", { args: { $ditto: 1 } }],
  ["paymaster.address", { paymaster: { address: `0x${"0".repeat(40)}`, verification_gas: 50_000 } }],
  ["target_chain", { target_chain: 1 }],
  ["code", { steps: undefined }],
] as [string, object][])("an error names %s", async (field, fields) => {
  await expect(prepare(fields)).rejects.toSatisfy(
    (error) => error instanceof actions.FieldError && error.field === field,
  );
});

test("arguments keep their digits, and viem's events need no more keys", async () => {
  const args = { rates: Array.from({ length: 200 }, (_, index) => 550 / (index + 1)) };
  const event = {
    signature: parseAbiItem("event Paid(address indexed from, uint256 value)"),
    contractAddress: token,
    chainId: 31337,
  };
  const { account, client } = await devnet.user("digits");
  await actions.publishWorkflow(client, {
    network,
    manifest: manifestOf({ account, steps: undefined, args, triggers: [{ event }] }),
    code: "export default { run() {} };",
  });
  expect(await actions.listWorkflows(client, { network, account })).toMatchObject([{ args }]);
});

test.each([
  "export default 1 +* 2;",
  'import { a } from "./a"; export default a;',
  `export default ${"[".repeat(30_000)}${"]".repeat(30_000)};`,
])("code that cannot run is refused (%#)", async (code) => {
  await expect(
    actions.preparePublish(user.client, { network, manifest: manifestOf({ steps: undefined }), code }),
  ).rejects.toMatchObject({ diagnostics: expect.arrayContaining([expect.objectContaining({ code: "script_fails" })]) });
});

test("a plan says that its script was not run", async () => {
  const parameters = { network, manifest: manifestOf({ steps: undefined }), code: "export default { run() {} };" };
  const { warnings } = await actions.preparePublish(user.client, { ...parameters, accept: ["duplicate"] });
  expect(warnings.join()).toContain("The script was not run");
});

test("a preview cannot be sent", async () => {
  const parameters = { network, manifest: manifestOf({ name: "preview" }), pendingGrant: true, accept: ["duplicate"] };
  const plan = await actions.preparePublish(user.client, parameters);
  expect(plan).toMatchObject({ uploads: [], calls: [], transactions: [] });
  await expect(actions.sendPlan(user.client, { network, plan })).rejects.toMatchObject({ field: "pendingGrant" });
  await expect(actions.publishWorkflow(user.client, parameters)).rejects.toMatchObject({ field: "pendingGrant" });
});

test("whichever call an endpoint fails, the plan is the same, or there is none", async () => {
  const { id } = await actions.publishWorkflow(user.client, { network, manifest: manifestOf({ name: "failures" }) });
  const edit = (client) => prepare({ name: "failures", count: 5 }, client);
  for (const plan of [edit, (client) => actions.preparePause(client, { network, id })]) {
    const seen = new Set<string>();
    const failing = (call?: string) =>
      through(async (request) => {
        if (request.method === "eth_call") seen.add(JSON.stringify(request.params));
        if (JSON.stringify(request.params) === call && call) throw { code: -32005, message: "too many requests" };
        return user.client.request(request as never);
      });
    const { from, transactions } = await plan(failing());
    for (const call of [...seen])
      expect(
        await plan(failing(call)).catch((error) => ({
          from,
          transactions: error.cause?.code === -32005 ? transactions : error,
        })),
        call,
      ).toMatchObject({ from, transactions });
  }
});

test("a contract's wallet without batches gets single transactions, unless it is a Safe", async () => {
  const call = { to: payee, value: 0n, data: "0x" } as const;
  for (const [from, bytecode, outcome] of [
    [toHex(0xaa01, { size: 20 }), "0x60006000fd", "1"],
    [token, "0x600660005260206000f3", "Safe's own app"],
  ] as const) {
    await Promise.all([
      user.client.setCode({ address: from, bytecode }),
      user.client.impersonateAccount({ address: from }),
      user.client.setBalance({ address: from, value: 10n ** 18n }),
    ]);
    const request = (request) =>
      request.method.startsWith("wallet_")
        ? Promise.reject({ code: 4200, message: "unsupported" })
        : user.client.request(request);
    const client = createWalletClient({
      account: from,
      transport: custom({ request }, { retryCount: 0 }),
      pollingInterval: 100,
    });
    const plan = { account: from, from, uploads: [], calls: [call], transactions: [call], permits: [], warnings: [] };
    expect(
      await actions.sendPlan(client, { network, plan }).then(({ hashes }) => `${hashes.length}`, String),
    ).toContain(outcome);
  }
});

test("the network file of an earlier release gives the same transactions, whatever its editions", async () => {
  const { accountFactory, preVerificationGas, priorityFeeWei, chains, ...required } = network;
  expect([accountFactory, preVerificationGas, priorityFeeWei, chains]).not.toContain(undefined);
  const manifest = manifestOf({ state: true, steps: undefined });
  const plan = (network: actions.Network) =>
    actions.preparePublish(user.client, { network, manifest, code: "export default { run() {} };", accept });
  const { transactions } = await plan(network);
  for (const editions of [{ edition: 2 }, { edition: 3, protocolEdition: 4, newestEdition: 5, sixthEditionSince: 9 }])
    expect((await plan({ ...required, ...editions })).transactions).toEqual(transactions);
});

test("the chain's announcement decides the edition: outside it, owners can only stop", async () => {
  const abi = parseAbi(["function announcement() view returns (string)"]);
  const ofEarlierEdition = through(async (request) => {
    const { data } = Object(request.params?.[0]);
    if (request.method !== "eth_call" || data !== toFunctionSelector(abi[0]))
      return user.client.request(request as never);
    return encodeFunctionResult({ abi, result: "#: network.edition_2_from = 0\n" });
  });
  await expect(prepare({}, ofEarlierEdition)).rejects.toThrow("edition");
  const { calls } = await actions.prepareRevoke(ofEarlierEdition, { network, account: user.account });
  expect(calls).not.toEqual([]);
});

test("a wallet that knows only the usual methods, and wraps errors, gets the plan and the warnings", async () => {
  const wallet = through(async ({ method, params }) => {
    expect(JSON.stringify(params ?? [])).not.toContain("blockHash");
    if (method === "eth_simulateV1" || (method === "eth_call" && params.length > 2))
      throw { code: -32601, message: "not supported" };
    return user.client
      .request({ method, params } as never)
      .catch((error) => Promise.reject({ code: -32603, message: "Internal JSON-RPC error.", data: error.walk() }));
  });
  const event = {
    signature: "Transfer(address indexed from, address indexed to, uint256 value)",
    contractAddress: token,
    chainId: 31337,
  };
  const plan = await prepare({ triggers: [{ event }] }, wallet);
  expect(plan.transactions).toEqual((await prepare({ triggers: [{ event }] })).transactions);
  // Other tests publish workflows with the same payment.
  const warnings = plan.warnings.filter((warning) => !warning.startsWith("Workflow "));
  expect(warnings).toEqual([
    expect.stringContaining("It triggers itself"),
    expect.stringContaining("could not try the whole operation"),
  ]);
});

const wrapped = (data: object) => ({ code: -32603, message: "Internal JSON-RPC error.", data });

test.each([
  ["a revert", wrapped({ code: 3, message: "execution reverted" }), 1],
  ["an unknown method", wrapped({ code: -32601, message: "not supported" }), 1],
  ["invalid parameters", wrapped({ code: -32602, message: "too many arguments" }), 1],
  ["a revert that imitates a rate limit", wrapped({ code: 3, message: "execution reverted: rate limit hit" }), 1],
  ["a node that is behind", wrapped({ code: -32000, message: "header not found" }), 3],
  [
    "a range that the node does not have yet",
    wrapped({ code: -32000, message: "block range extends beyond current head block" }),
    3,
  ],
  ["a lost connection", new TypeError("Failed to fetch"), 3],
])("a client's retries apply only to errors that can pass: %s", async (_, error, attempts) => {
  const request = vi.fn().mockRejectedValue(error);
  const client = createWalletClient({ transport: custom({ request }, { retryCount: 2, retryDelay: 1 }) });
  const endpoint = new Endpoint(client, { number: "0x1", hash: zeroHash });
  const batch = [{ id: 1, method: "eth_call", params: [{ to: token }, "0x1"] }];
  expect(await endpoint.answer(batch)).toEqual([expect.objectContaining({ error: expect.anything() })]);
  expect(request).toHaveBeenCalledTimes(attempts);
});

test("a plan survives an endpoint that fails each request once", async () => {
  const failed = new Set<string>();
  async function request(asked: { method: string }) {
    const key = JSON.stringify(asked);
    if (failed.has(key)) return user.client.request(asked as never);
    failed.add(key);
    throw { code: -32005, message: "too many requests" };
  }
  const client = createWalletClient({ transport: custom({ request }, { retryDelay: 1 }) });
  expect(await prepare({}, client)).toEqual(await prepare({}));
});

test("a new project's copy of the package plans the same, in the command line", async () => {
  const dir = directory();
  await workflow(dir, "new", "project");
  removeBuiltEngine(`${dir}/project`);
  const copied: typeof actions = await import(`${dir}/project/sdk/actions/index.js`);
  const parameters = { network, manifest: manifestOf({ name: "copied", triggers: [{ cron: "* 9 * * *" }] }), accept };
  expect(await copied.preparePublish(user.client, parameters)).toEqual(
    await actions.preparePublish(user.client, parameters),
  );
  await copied.publishWorkflow(user.client, parameters);
  const listing = { network, account: user.account };
  expect(await copied.listWorkflows(user.client, listing)).toEqual(await actions.listWorkflows(user.client, listing));
  await expect(copied.preparePause(user.client, { network, id: 99_999 })).rejects.toMatchObject({ field: "id" });
});

test("successes leave out reverts, however long ago they were", async () => {
  const { account, client } = await devnet.user("successes");
  const { id } = await actions.publishWorkflow(client, { network, manifest: manifestOf({ account }) });
  const [{ sessionKey }] = await actions.listWorkflows(client, { network, account });
  await client.increaseTime({ seconds: 600 * network.slotSeconds });
  await client.mine({ blocks: 1 });
  const block = await client.getBlock();
  const word = Math.floor((Number(block.timestamp) - network.genesisSeconds) / network.slotSeconds / 256) - 1;
  const abi = parseAbi([
    "function spentWords(address, uint256, uint256) view returns (uint256[])",
    "event UserOperationEvent(bytes32 indexed hash, address indexed sender, address indexed paymaster, uint256 nonce, bool success, uint256 cost, uint256 gas)",
  ]);
  const results = [..."-+-+++++++"];
  const logs = results.map((result, index) => ({
    address: network.entryPoint,
    topics: encodeEventTopics({
      abi,
      eventName: "UserOperationEvent",
      args: { hash: zeroHash, sender: account, paymaster: zeroAddress },
    }),
    data: encodeAbiParameters(abi[1].inputs.slice(3), [BigInt(index), result === "+", 0n, 0n]),
    blockNumber: toHex(block.number),
    blockHash: block.hash,
    transactionHash: toHex(index, { size: 32 }),
    transactionIndex: toHex(index),
    logIndex: toHex(index),
  }));
  const executed = through(async ({ method, params }) => {
    const first: Hex & { address?: string; data?: Hex } = params?.[0];
    if (method === "eth_getLogs" && `${first.address}`.toLowerCase() === network.entryPoint.toLowerCase()) return logs;
    if (method === "eth_getTransactionByHash")
      return {
        hash: first,
        from: zeroAddress,
        input: concat([
          toHex(BigInt(account), { size: 32 }),
          first,
          sessionKey,
          toHex((id << 64n) + BigInt(word * 256) + BigInt(first), { size: 32 }),
        ]),
      };
    if (method !== "eth_call" || !first.data?.startsWith(toFunctionSelector(abi[0])))
      return client.request({ method, params } as never);
    const [, start, count] = decodeFunctionData({ abi, data: first.data }).args;
    const words = Array.from({ length: Number(count) }, (_, index) =>
      start + BigInt(index) === (id << 56n) + BigInt(word) ? 2n ** BigInt(results.length) - 1n : 0n,
    );
    return encodeFunctionResult({ abi, result: words });
  });
  expect(await actions.listWorkflows(executed, { network, account })).toMatchObject([{ successes: 8, failing: false }]);
});
