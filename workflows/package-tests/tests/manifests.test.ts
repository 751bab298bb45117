// Unusual manifests that the package of 0.3 accepts. That package publishes each one, and today's must find nothing to change.
import * as actions from "@ditto/workflow/actions";
import { stringify } from "smol-toml";
import { parseAbiItem } from "viem";
import { afterAll, expect, test } from "vitest";
import * as released from "../released/9e081520/actions/index.js";
import { directory, workflowJson } from "./support/commands";
import { connect, copyChain, forThirdRelease } from "./support/devnet";
import { unlimited } from "./support/limits";

const chain = await copyChain();
afterAll(chain.stop);
const devnet = await connect(chain.file);
const { network } = devnet;
const { client, account, key } = await devnet.user("manifests");
const payee = `0x${"2".repeat(40)}` as const;
const token = `0x${"4a".repeat(20)}` as const;
await client.setCode({ address: token, bytecode: "0x6101006000f3" });

const TRANSFER = "transfer(address to, uint256 amount)";
const policy = (more = {}) => ({
  policy: { max_fee_per_gas: "100 gwei", max_value: "2 ether", allow: [{ target: payee }], ...more },
});
const allow = (more: object) => policy({ allow: [{ target: token, call: TRANSFER, ...more }] });
const cron = (cron: unknown, time_zone?: string) => ({ triggers: [{ cron, time_zone }] });
const step = (abi: unknown, ...args: unknown[]) => ({ steps: [{ target: token, abi, args }], ...allow({ call: abi }) });
const event = (more: object) => ({
  triggers: [
    {
      event: {
        signature: "Sent(address indexed from, string indexed memo, uint value)",
        contractAddress: token,
        chainId: 31337,
        ...more,
      },
    },
  ],
});
const below = { condition: "LESS_THAN", value: 5 };
const onchain = (more: object, beside = {}) => ({
  triggers: [
    {
      onchain: { target: token, chainId: 31337, abi: "f() view returns (uint256 a)", onchainCondition: below, ...more },
      ...beside,
    },
  ],
});

const SAME = [
  ...[
    " 0  9\t* * * ",
    "00 09 * jan-Mar mon-sun",
    "0 0 * * 7",
    "0 0 * * SUN-SUN",
    "0 0 l * *",
    "0 0 1,L * 1",
    "*/60 */24 * * *",
    "0 0 */32 */13 *",
    "0 0 * * */8",
    "0 0 */1 * */1",
    "0 0 */2 * 1",
    "5-5/01 0 * * 0-7",
    "@Weekly",
    "0 0 30 2 1",
  ].map((text) => cron(text)),
  ...["utc", " america/new york ", "Asia/Calcutta", "Etc/UTC", "Etc/GMT+3", "US/Eastern"].map((zone) =>
    cron("0 9 * * *", zone),
  ),
  { feeds: { price: { signer: payee } }, triggers: [{ feed: "price" }, { feed: "price" }] },
  { steps: [], count: 0, interval: 0, valid_after: 0, valid_until: 0, session_key: null },
  { count: "0x10", interval: 60n, late_hours: "0", overlap: false, any_event: true },
  {
    valid_after: "2090-01-01 12:00+02:00",
    valid_until: "2091-01-01t00:00:00.5z",
    earlier: { count: "2", last: new Date(1e12) },
    count: 9,
  },
  { triggers: [{ every: "5", phase: null }, { every: 5n }] },
  { code: "other.ts", publish: "source", chains: { 1: { rpc: [] } }, registry_first_block: 5 },
  ...[" ", "a\nb", "é".repeat(200)].map((name) => ({ name })),
  ...[
    { "😀": 1, "\uffff": 2, 10: 1, 9: 2 },
    { text: "a\\ud83d" },
    { small: 1e-7, tiny: 0.000001, zero: -0, none: null, big: 2n ** 200n },
    { grant: 1, "a.b": "\u2028\x7f\0" },
  ].map((args) => ({ args })),
  ...["1_000 gwei", " 5. gwei", "0.000001ETH", "0.000001eth", "007", "5 wei"].map((max_fee_per_gas) =>
    policy({ max_fee_per_gas }),
  ),
  policy({ max_value: null, max_call_gas: "0x10000" }),
  policy({ max_call_gas: 1 }),
  policy({ max_call_gas: 10 ** 9 }),
  policy({ max_fees_per_day: 0 }),
  ...[
    ` function\n${TRANSFER} external returns (bool);`,
    "0xA9059CBB",
    JSON.stringify(parseAbiItem(`function ${TRANSFER}`)),
    { type: "function", name: "f", inputs: [] },
    "f(address payable to, uint[] calldata a, (uint a, bool b)[2] c) public payable",
    "f(function g)",
  ].map((call) => allow({ call })),
  ...[
    null,
    { 0: [payee, payee] },
    { amount: { min: "0x01" } },
    { to: payee, 0: payee },
    { to: `0x${"4A".repeat(20)}` },
  ].map((where) => allow({ where })),
  ...[
    { amount: 1n, per_day: "1 ether", per_run: null },
    { amount: "amount", per_run: 0 },
  ].map((budget) => allow({ budget })),
  allow({ call: "f((uint a, bool b) p)", where: { "p.a": 1, p: { b: "true" } } }),
  step("f((uint a, bool b) p, (int8 c)[] q)", { b: "false", a: "0x10" }, [{ c: -5n }]),
  step("f(string a, bytes b, bytes2 c, uint d)", "\ud83d{{x}}", "0x", "0xAB0c", "0".repeat(80)),
  step("f(uint8[] a)", Array(1100).fill(1)),
  { steps: [{ target: token, abi: "f()" }], ...allow({ call: "f()" }), args: {}, state: false },
  {
    steps: [
      { target: payee, abi: "", args: null, value: null },
      { target: payee, abi: "", args: [], value: "1_0" },
    ],
  },
  ...[null, { from: null, memo: ["a", "a"] }, { from: [payee] }, { memo: "" }, { memo: "0x12" }].map((filter) =>
    event({ filter }),
  ),
  event({ signature: "event Sent(address indexed, uint);", chainId: "1" }),
  event({ signature: { type: "event", name: "Sent", inputs: [{ type: "uint256" }] } }),
  onchain({ abi: "f()", onchainCondition: null }),
  onchain({ abi: "f() returns (bool, bytes)", onchainCondition: undefined }),
  onchain({
    abi: "f() returns (uint[2] a, int b)",
    result: "1",
    onchainCondition: { condition: "one_of", value: [-1, "2"] },
  }),
  onchain({ abi: "f() returns (string)", result: 0n, onchainCondition: { condition: "EQUAL", value: "" } }),
  onchain({ onchainCondition: { condition: "LESS_THAN", value: 0 } }),
  onchain({}, { rearm_at: 5n }),
  onchain({}, { once_per_crossing: false }),
  { paymaster: { address: token, verification_gas: "0", post_op_gas: null, data: "0xAB" } },
];
/** Operators cannot read what 0.3 published for these, so today's package publishes a corrected form. */
const CORRECTED = [cron("0 9 * * *", "Us/Eastern"), { name: "\ud83d" }, { args: { "\udc00": "\ud83d" } }];
const REFUSED = [
  cron("*,1 * * * *"),
  cron(["0 9 * * *"]),
  { feeds: false },
  { steps: [{ target: payee, abi: "", args: "" }] },
  event({ filter: { value: undefined } }),
];

const titled = (all: object[]) =>
  all.map(
    (fields) =>
      [
        JSON.stringify(fields, (_, value) => (typeof value === "bigint" ? `${value}n` : value)).slice(0, 300),
        fields,
      ] as const,
  );

function parametersOf(fields: object, complete = unlimited) {
  const manifest = complete({ name: "test", account, ...cron("0 9 * * *"), ...policy(), ...fields });
  return { network, manifest, code: manifest.steps?.length ? undefined : "export default { run() {} };" };
}

/** The package of 0.3 does not know "unlimited". */
const onReleased = (fields: object) => ({
  ...parametersOf(fields, (manifest) => manifest as actions.Manifest),
  network: forThirdRelease(network),
});

test.for(titled(SAME))("the same workflow: %s", async ([, fields], { onTestFinished }) => {
  const snapshot = await client.snapshot();
  onTestFinished(() => client.revert({ id: snapshot }));
  const { id } = await released.publishWorkflow(client, onReleased(fields));
  const accept = ["chain_not_followed", "schedule_too_often"];
  const plan = await actions.preparePublish(client, { ...parametersOf(fields), accept });
  expect([plan.id, plan.uploads.length]).toEqual([id, 0]);
});

test("shorthands publish the same workflow as the manifest that is written out", async ({ onTestFinished }) => {
  const snapshot = await client.snapshot();
  onTestFinished(() => client.revert({ id: snapshot }));
  const args = { token };
  const signature = "Sent(address indexed from)";
  const fields = {
    args,
    triggers: [{ every: 30 }, { event: { signature, contractAddress: token, chainId: 31337 } }],
    ...allow({}),
  };
  const long = parametersOf(fields);
  const { id } = await released.publishWorkflow(client, onReleased(fields));
  const manifest: actions.ShortManifest = {
    ...long.manifest,
    triggers: [{ every: `${30 * network.slotSeconds}s` }, { event: { signature, contractAddress: "$args.token" } }],
    policy: { ...long.manifest.policy, allow: [{ ...long.manifest.policy.allow[0], target: "$args.token" }] },
  };
  const plan = await actions.preparePublish(client, { ...long, manifest });
  expect([plan.id, plan.uploads.length]).toEqual([id, 0]);
});

test("`run` and `publish` take the network and the account from flags, and a duration follows that network", async ({
  onTestFinished,
}) => {
  const snapshot = await client.snapshot();
  onTestFinished(() => client.revert({ id: snapshot }));
  const long = parametersOf({ triggers: [{ every: 3600 / network.slotSeconds }] });
  const short = unlimited({ name: "test", target_chain: network.chainId, triggers: [{ every: "1h" }], ...policy() });
  const dir = directory({ "workflow.toml": stringify(short), "workflow.ts": `${long.code}` });
  const flags = ["--network", chain.file, "--account", account];
  expect((await workflowJson(dir, "run", ...flags)).outcome).toBe("nothing_to_do");
  const { workflow } = await workflowJson(dir, "publish", ...flags, "--key", key);
  const plan = await actions.preparePublish(client, long);
  expect([plan.id, plan.calls]).toEqual([BigInt(workflow), []]);

  const withoutSlots = directory({
    "workflow.toml": stringify({ ...short, account, chains: devnet.tables.chains }),
    "workflow.ts": `${long.code}`,
  });
  await expect(workflowJson(withoutSlots, "publish", "--dry-run")).rejects.toThrow("slots is unknown");
});

test.for(titled(CORRECTED))("a corrected workflow: %s", async ([, fields]) => {
  expect((await released.preparePublish(client, onReleased(fields))).calls).not.toEqual([]);
  expect((await actions.preparePublish(client, parametersOf(fields))).calls).not.toEqual([]);
});

test.for(titled(REFUSED))("a form that `workflow.toml` does not have is refused: %s", async ([, fields]) => {
  await expect(actions.preparePublish(client, parametersOf(fields))).rejects.toBeInstanceOf(actions.FieldError);
});
