// The package and the command line must warn of the same mistakes, and agree on what cannot run.
import { readFileSync } from "node:fs";
import * as actions from "@ditto/workflow/actions";
import { stringify } from "smol-toml";
import { type Address, maxUint256, parseEther } from "viem";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { directory, root, workflow, workflowJson } from "./support/commands";
import { type Client, type Devnet, type User, connect, copyChain } from "./support/devnet";
import { unlimited } from "./support/limits";

const [payee, other, token, sixDecimals] = ["2", "3", "4", "6"].map((digit) => `0x${digit.repeat(40)}` as const);
const TRANSFER = "transfer(address to, uint256 amount)";
const RETURNS_SIX = "0x600660005260206000f3";
const policy = (entry: object = {}, more = {}) => ({
  policy: { max_fee_per_gas: "100 gwei", allow: [{ target: token, call: TRANSFER, ...entry }], ...more },
});
const pays = (...amounts: number[]) => ({
  steps: amounts.map((amount) => ({ target: token, abi: TRANSFER, args: [payee, amount] })),
});
const calls = (target: string, abi: string, ...all: unknown[][]) => ({
  steps: all.map((args) => ({ target, abi, args })),
  ...policy({ target, call: abi }),
});
const cron = (cron: string, more = {}) => ({ triggers: [{ cron, ...more }] });
const onchain = {
  target: token,
  chainId: 31337,
  abi: "totalSupply() returns (uint256)",
  args: [],
  onchainCondition: { condition: "GREATER_THAN", value: 0 },
};
const event = (more = {}) => ({
  triggers: [
    {
      event: {
        signature: "Transfer(address indexed from, address indexed to, uint256 value)",
        contractAddress: token,
        chainId: 31337,
        ...more,
      },
    },
  ],
});

const chain = await copyChain();
const demo = JSON.parse(readFileSync(`${root}/abi/DemoToken.json`, "utf8"));
let devnet: Devnet;
let user: User;

beforeAll(async () => {
  devnet = await connect(chain.file);
  user = await devnet.user("agreement");
  const { contractAddress } = await user.client.waitForTransactionReceipt({
    hash: await user.client.deployContract({
      abi: demo.abi,
      bytecode: demo.bytecode.object ?? demo.bytecode,
      args: ["Dollar", "USD"],
    }),
  });
  await user.client.setCode({
    address: token,
    bytecode: (await user.client.getCode({ address: contractAddress as `0x${string}` })) as `0x${string}`,
  });
  await user.client.setCode({ address: sixDecimals, bytecode: RETURNS_SIX });
  await user.client.writeContractSync({
    address: token,
    abi: demo.abi,
    functionName: "mint",
    args: [user.account, 100n],
  });
});
afterAll(chain.stop);

const manifestOf = (fields: object) =>
  unlimited({
    name: "test",
    account: user.account,
    ...cron("0 9 * * *"),
    ...pays(5),
    ...policy(),
    ...fields,
    ...devnet.tables,
  });

/** Each mistake, with the words that report it. */
const MISTAKES = {
  minutes: /due in every minute/,
  days: /either day suffices/i,
  uneven: /is not every \d+ of them/,
  step: /and no other/,
  month: /left out in February, April:/,
  sign: /3 hours behind UTC/,
  repeats: /runs again and again/,
  itself: /triggers itself/,
  milliseconds: /are these milliseconds/,
  chain: /not one that the network follows/,
  refused: /would execute nothing now/,
  daily: /one operation offers at least .* so none can execute/,
  few: /of a day's 1440 runs can execute/,
  broken: /cannot be evaluated/,
  cheap: /nothing runs until that falls/,
  dear: /ready to pay/,
  empty: /no contract at 0x3333/,
  unlimited: /an unlimited amount|everything that the account has/,
  lasting: /may take 5 /,
  minimum: /is 0, so whoever/,
  decimals: /has 6 decimals/,
  state: /`ctx.state` is always undefined/,
  feed: /reads a feed/,
};
const RISKS = [
  "chain_not_followed",
  "no_contract",
  "schedule_too_often",
  "swap_without_minimum",
  "triggers_itself",
  "wrong_unit",
];
const REFUSED = ["minutes", "days", "itself", "chain", "empty", "minimum", "decimals"];
/** Some accounts have several workflows with the same payment. */
const accept = ["duplicate"];
const found = (warnings: string[]) =>
  Object.keys(MISTAKES).filter((name) => MISTAKES[name].test(warnings.join(" ").replace(/\s+/g, " ")));

test.each([
  ["", {}],
  ["", cron("*/15 8-17 L * *")],
  ["", cron("0 9 28,31 * *")],
  ["minutes", cron("* 9 * * MON")],
  ["days", cron("0 9 1-7 * MON")],
  ["uneven", cron("*/59 * * * *")],
  ["step", cron("0 */24 * * *")],
  ["month", cron("0 9 31 1-4 *")],
  ["sign", cron("0 9 * * *", { time_zone: "Etc/GMT+3" })],
  ["repeats", { triggers: [{ onchain }] }],
  ["", { triggers: [{ onchain }], interval: 60 }],
  ["", { triggers: [{ onchain, once_per_crossing: true }] }],
  ["itself", event()],
  ["itself", event({ filter: { to: [other, payee] } })],
  ["", event({ filter: { to: other } })],
  ["milliseconds", { interval: 86_400_000 }],
  ["chain", event({ chainId: 10 })],
  ["refused", policy({ call: "approve(address, uint256)" })],
  ["refused", policy({ where: { to: other } })],
  ["refused", { ...pays(5, 5), ...policy({ budget: { amount: "amount", per_day: 9 } }) }],
  ["", { ...pays(5, 5), ...policy({ budget: { amount: "amount", per_day: 10 } }) }],
  [
    "refused",
    {
      steps: [{ target: payee, abi: "", value: "2" }],
      ...policy({ target: payee, call: undefined, max_value: 1 }, { max_value: 5 }),
    },
  ],
  ["refused", policy({}, { max_call_gas: 1000 })],
  ["daily", policy({}, { max_fees_per_day: 1000 })],
  ["few", { ...cron("* * * * *"), ...policy({}, { max_fees_per_day: "0.05 ether" }) }],
  ["", { steps: undefined, ...cron("* * * * *"), ...policy({}, { max_fees_per_day: "0.05 ether" }) }],
  ["broken", { triggers: [{ onchain: { ...onchain, abi: "missing() returns (uint256)" } }], interval: 60 }],
  ["cheap", policy({}, { max_fee_per_gas: 100 })],
  ["dear", policy({}, { max_fee_per_gas: "100000 gwei" })],
  ["empty", { steps: undefined, ...policy({ target: other }) }],
  ["empty", event({ contractAddress: other })],
  ["refused", pays(101)],
  ["unlimited", calls(token, "approve(address, uint256)", [payee, `${maxUint256}`])],
  ["unlimited", calls(sixDecimals, "setApprovalForAll(address, bool)", [payee, true])],
  ["", calls(token, "approve(address, uint256)", [payee, `${maxUint256}`], [payee, 0])],
  [
    "lasting",
    {
      steps: [{ target: token, abi: "approve(address, uint256)", args: [payee, 5] }, ...pays(1).steps],
      ...policy({}, { allow: ["approve(address, uint256)", TRANSFER].map((call) => ({ target: token, call })) }),
    },
  ],
  ["", { steps: [{ target: sixDecimals, abi: "harvest()" }], ...policy({ target: sixDecimals, call: "harvest()" }) }],
  [
    "minimum",
    calls(sixDecimals, "swap((uint256 amountIn, uint256 amountOutMinimum) params)", [
      { amountIn: 5, amountOutMinimum: 0 },
    ]),
  ],
  ["minimum", calls(sixDecimals, "exit(uint256[] minAmountsOut)", [[0, 0]])],
  ["", calls(sixDecimals, "exit(uint256[] minAmountsOut)", [[0, 1]])],
  ["", calls(sixDecimals, "schedule(uint256 minDelay)", [0])],
  ["", calls(sixDecimals, "mint(uint256 minted, uint256 minReturn)", [0, 1])],
  [
    "decimals",
    { steps: undefined, ...policy({ target: sixDecimals, budget: { amount: "amount", per_day: "5 ether" } }) },
  ],
  ["state", { steps: undefined }, "ctx.log(ctx.state)"],
  ["feed", { steps: undefined }, 'if (!ctx) ctx.feed("nav")'],
] as [string, object, string?][])("both warn of %j (%#)", async (mistake, fields, body = "") => {
  const [manifest, code] = [manifestOf(fields), `export default { run(ctx: any) { ${body} } };\n`];
  const parameters = { network: devnet.network, manifest, code: manifest.steps ? undefined : code };
  const plan = await actions.preparePublish(user.client, { ...parameters, accept: RISKS });
  const outcome = await actions.preparePublish(user.client, parameters).catch((error) => error);
  // An emitter without code only keeps the trigger from firing.
  const isEmitter = mistake === "empty" && "triggers" in fields;
  expect(outcome instanceof actions.RefusalError).toBe(REFUSED.includes(mistake) && !isEmitter);
  // The dry run also fails for a low fee cap, and for a daily fee limit below one operation.
  expect(found(plan.warnings)).toEqual(
    ["cheap", "daily"].includes(mistake) ? ["refused", mistake] : [mistake].filter(Boolean),
  );
  expect(plan.warnings.join()).not.toMatch(/ditto-operator|`--|workflow\.toml/);
  const chains = {
    ...devnet.tables.chains,
    ...(mistake === "chain" && { 10: { rpc: devnet.tables.chains[31337].rpc } }),
  };
  const { warnings } = await workflowJson(
    directory({ "workflow.toml": stringify({ ...manifest, chains }), "workflow.ts": code }),
    "publish",
    "--dry-run",
    "--accept",
    // The endpoint for chain 10 is on another chain, which prevents the dry run.
    [...RISKS, ...(mistake === "chain" ? ["check_failed"] : [])].join(),
  );
  expect(found(warnings)).toEqual(found(plan.warnings));
});

test("both find the same hindrances", async () => {
  const { network, file } = devnet;
  const HINDRANCES = {
    funds: /next payment needs/,
    fee: /for a unit of gas/,
    gas: /cannot pay for gas/,
    budget: /exceeds the session's budget/,
    daily: /fee limit leaves/,
    policy: /policy refuses/,
  };
  const kinds = (all: { hindrances: string[] }[]) =>
    all.map(({ hindrances }) =>
      Object.keys(HINDRANCES)
        .filter((name) => HINDRANCES[name].test(hindrances.join()))
        .join(),
    );
  async function hindrances() {
    const listed = kinds(await actions.listWorkflows(user.client, { network, account: user.account }));
    expect(
      kinds((await workflowJson(".", "list", "--no-run", "--account", user.account, "--network", file)).workflows),
    ).toEqual(listed);
    return listed;
  }
  const all = [
    pays(60, 40),
    pays(60, 41),
    { ...pays(101), ...event({ filter: { to: other } }) },
    policy({}, { max_fee_per_gas: 100 }),
    policy({ budget: { amount: "amount", per_day: 4 } }),
    policy({}, { max_fees_per_day: 1000 }),
    policy({ call: "approve(address, uint256)" }),
    policy({}, { max_call_gas: 5000 }),
  ];
  for (const [index, fields] of all.entries())
    await actions.publishWorkflow(user.client, {
      network,
      manifest: manifestOf({ name: `health ${index}`, ...fields }),
      accept,
    });
  expect(await hindrances()).toEqual(["", "funds", "", "fee", "budget", "daily", "policy", "policy"]);
  for (const { id, failing } of await actions.listWorkflows(user.client, { network, account: user.account })) {
    for (const command of [
      ["watch", "--once"],
      ["status", "--no-run"],
    ])
      expect(
        await workflow(".", ...command, `${id}`, "--network", file).then(
          () => false,
          () => true,
        ),
        `${command} ${id}`,
      ).toBe(failing);
  }
  const fee = 2n * ((await user.client.getBlock()).baseFeePerGas ?? 0n) + BigInt(network.priorityFeeWei ?? 0);
  // The smallest call has a gas limit of 50,000, and a lone operation pays a surcharge of 223,600.
  const leastGas = BigInt(network.verificationGas + (network.preVerificationGas ?? 0) + 50_000 + 223_600);
  // The first workflow's two transfers need more than that.
  for (const [value, expected] of [
    [fee * (leastGas + 100_000n), ""],
    [fee * leastGas, "gas"],
    [fee * leastGas - 1n, "gas"],
  ] as const) {
    await user.client.setBalance({ address: user.account, value });
    expect((await hindrances())[0]).toBe(expected);
  }
  const warnings = async (deposit?: string) =>
    (await actions.preparePublish(user.client, { network, manifest: manifestOf({}), deposit, accept })).warnings.join();
  expect([await warnings(), await warnings("1 ether")]).toEqual([
    expect.stringContaining("cannot pay for gas"),
    expect.not.stringContaining("cannot pay for gas"),
  ]);
});

test("commands show the scheduled minute in the schedule's zone", async () => {
  const { client, account } = await devnet.user("zone");
  const manifest = manifestOf({
    account,
    ...cron("0 9 * * *", { time_zone: "Asia/Tokyo" }),
    steps: [{ target: sixDecimals, abi: "harvest()" }],
    ...policy({ target: sixDecimals, call: "harvest()" }),
  });
  const { id } = await actions.publishWorkflow(client, { network: devnet.network, manifest, deposit: "1 ether" });
  for (const command of [
    ["list", "--account", account],
    ["status", `${id}`],
  ]) {
    expect(await workflow(".", ...command, "--network", devnet.file)).toMatch(
      / 00:00:00 UTC \(\w+ 09:00 in Asia\/Tokyo\)/,
    );
  }
});

/** The hindrances of an account's only workflow, if all views agree that it fails. */
async function agreed({ network, file }: Devnet, client: Client, account: Address) {
  const [{ id, failing, hindrances }] = await actions.listWorkflows(client, { network, account });
  for (const flags of [[], ["--no-run"]])
    expect(
      (await workflowJson(".", "list", ...flags, "--account", account, "--network", file)).workflows,
      `list ${flags}`,
    ).toMatchObject([{ failing }]);
  for (const command of [["watch", "--once"], ["status"]])
    expect(
      await workflow(".", ...command, `${id}`, "--network", file).then(
        () => false,
        () => true,
      ),
      `${command}`,
    ).toBe(failing);
  return failing ? hindrances.join() : "";
}

/** Publishes for a new account with this many tokens. */
async function examined(name: string, fields: object, tokens = 0n) {
  const { client, account } = await devnet.user(name);
  await client.writeContractSync({ address: token, abi: demo.abi, functionName: "mint", args: [account, tokens] });
  await actions.publishWorkflow(client, {
    network: devnet.network,
    manifest: manifestOf({ account, ...fields }),
    deposit: "1 ether",
  });
  return () => agreed(devnet, client, account);
}

const inHours = (hours: number) => Math.floor(Date.now() / 1000) + 3600 * hours;
test.each([
  ["a step that reverts", calls(token, "harvest()", []), 0n, /calls revert/],
  [
    "a condition that holds, without funds",
    { triggers: [{ onchain, once_per_crossing: true }] },
    1n,
    /next payment needs/,
  ],
  [
    "a condition that does not hold, without funds",
    { triggers: [{ onchain: { ...onchain, onchainCondition: { condition: "EQUAL", value: 0 } } }] },
    1n,
    /^$/,
  ],
  [
    "no run left, without funds",
    { ...cron(`0 ${new Date(inHours(12) * 1000).getUTCHours()} * * *`), valid_until: inHours(2) },
    0n,
    /^$/,
  ],
  ["a later beginning", { valid_after: inHours(48) }, 5n, /^$/],
] as [string, object, bigint, RegExp][])("all views agree on %s", async (name, fields, tokens, expected) => {
  expect(await (await examined(name, fields, tokens))()).toMatch(expected);
});

test("all views report an event's payment that lacks funds", async () => {
  const hindrances = await examined("event", event({ filter: { to: other } }));
  expect(await hindrances()).toBe("");
  await user.client.increaseTime({ seconds: 1 });
  await user.client.writeContractSync({ address: token, abi: demo.abi, functionName: "mint", args: [other, 1n] });
  expect(await hindrances()).toMatch(/next payment needs/);
});

test("a payment of ether must leave enough for gas", async () => {
  const [{ network }, { client, account }] = [devnet, await devnet.user("exact")];
  await actions.sendPlan(client, {
    network,
    plan: await actions.prepareWithdraw(client, { network, account, to: payee }),
  });
  await client.setBalance({ address: account, value: parseEther("1") });
  const manifest = manifestOf({
    account,
    steps: [{ target: payee, abi: "", value: "1 ether" }],
    ...policy({}, { max_value: "1 ether", allow: [{ target: payee, max_value: "1 ether" }] }),
  });
  expect((await actions.preparePublish(client, { network, manifest, deposit: "1 ether" })).warnings).toEqual([]);
  expect((await actions.publishWorkflow(client, { network, manifest })).warnings.join()).toContain(
    "besides the ether that a run sends",
  );
  expect(await actions.listWorkflows(client, { network, account })).toMatchObject([
    { failing: true, hindrances: [expect.stringContaining("after paying for gas")] },
  ]);
  await actions.sendPlan(client, {
    network,
    plan: await actions.prepareDeposit(client, { network, account, amount: "1 ether" }),
  });
  expect(await actions.listWorkflows(client, { network, account })).toMatchObject([{ failing: false }]);
});

test("`watch` asks for gas only for the runs that are left, and no view for a feed's payment before its value", async () => {
  const cases = [
    [{}, false],
    [{ count: 2 }, true],
    [{ valid_until: inHours(48) }, true],
  ] as const;
  const { client, account } = await devnet.user("few runs");
  await client.writeContractSync({ address: token, abi: demo.abi, functionName: "mint", args: [account, 5n] });
  for (const [index, [fields, isEnough]] of cases.entries()) {
    const { id } = await actions.publishWorkflow(client, {
      network: devnet.network,
      manifest: manifestOf({ account, name: `gas ${index}`, ...fields }),
      accept,
    });
    expect(
      await workflow(".", "watch", "--once", "--low", "1000000000", `${id}`, "--network", devnet.file).then(
        () => true,
        () => false,
      ),
      `${index}`,
    ).toBe(isEnough);
  }
  const manifest = manifestOf({
    account,
    name: "feed",
    ...pays(6),
    triggers: [{ feed: "nav" }],
    feeds: { nav: { signer: other } },
  });
  await actions.publishWorkflow(client, { network: devnet.network, manifest, accept });
  expect((await actions.listWorkflows(client, { network: devnet.network, account })).at(-1)).toMatchObject({
    name: "feed",
    failing: false,
  });
});

test("a plan names the arguments that the chain fixes", async () => {
  const manifest = manifestOf({
    name: "pull",
    ...calls(token, "transferFrom(address from, address to, uint256 amount)", [other, payee, `${parseEther("4")}`]),
  });
  expect(
    (await actions.preparePublish(user.client, { network: devnet.network, manifest })).permits.slice(0, 2),
  ).toEqual([
    "Pays 4 of token 0x4444…4444 to 0x2222…2222 from 0x3333…3333 every day, 09:00 UTC.",
    `Operators may send tokens (${token}) from ${other} to ${payee}: at most 4 of token 0x4444…4444 at a time, and 4 of token 0x4444…4444 a run, and 8 of token 0x4444…4444 a day.`,
  ]);
  const steps = [
    [payee, 4n],
    [other, 7n],
  ].map(([to, amount]) => ({ target: token, abi: TRANSFER, args: [to, parseEther(`${amount}`)] }));
  const two = manifestOf({
    name: "two",
    steps,
    ...policy({}, { allow: [payee, other].map((to) => ({ target: token, call: TRANSFER, where: { to } })) }),
  });
  const { permits } = await actions.preparePublish(user.client, { network: devnet.network, manifest: two, accept });
  expect(permits.slice(1, 3)).toEqual([
    expect.stringContaining(`${payee}: at most 4 `),
    expect.stringContaining(`${other}: at most 7 `),
  ]);
  const open = manifestOf({
    name: "open",
    steps,
    ...policy({}, { allow: [{ target: token, call: TRANSFER }], enforce_on_chain: false }),
  });
  const unlimited = await actions.preparePublish(user.client, { network: devnet.network, manifest: open, accept });
  expect(unlimited.permits).toContain(`Operators may send tokens (${token}) to anybody: any amount.`);
});

test("a call that reverts after its success counts only once the next run is overdue", async () => {
  const [live, once] = [await connect(), `0x${"7".repeat(40)}` as const];
  const [{ network }, { client, account }] = [live, await live.user("cooldown")];
  // Sets its first storage slot, and reverts if that is set.
  await client.setCode({ address: once, bytecode: "0x600054600c576001600055005b600080fd" });
  const manifest = manifestOf({ account, triggers: [{ every: 1 }], interval: 3600, ...calls(once, "harvest()", []) });
  await actions.publishWorkflow(client, { network, manifest, deposit: "1 ether" });
  await expect
    .poll(async () => (await actions.listWorkflows(client, { network, account }))[0].successes, {
      timeout: 120_000,
      interval: 1000,
    })
    .toBe(1);
  expect(await agreed(live, client, account)).toBe("");

  const later = await copyChain();
  onTestFinished(later.stop);
  const copy = await connect(later.file);
  const reader = await copy.wallet("cooldown");
  await reader.increaseTime({ seconds: 7200 });
  await reader.mine({ blocks: 1 });
  expect(await agreed(copy, reader, account)).toMatch(/calls revert/);
});

test("a condition that has held for minutes without a run is overdue in every view", async () => {
  const stalled = await copyChain();
  onTestFinished(stalled.stop);
  const copy = await connect(stalled.file);
  const { client, account } = await copy.user("stalled");
  // Returns its first storage slot.
  const flag = `0x${"8".repeat(40)}` as const;
  await client.setCode({ address: flag, bytecode: "0x60005460005260206000f3" });
  await client.setCode({ address: sixDecimals, bytecode: RETURNS_SIX });
  const triggers = [{ onchain: { ...onchain, target: flag } }];
  const manifest = {
    ...manifestOf({ account, triggers, interval: 3600, ...calls(sixDecimals, "harvest()", []) }),
    ...copy.tables,
  } as actions.Manifest;
  await actions.publishWorkflow(client, { network: copy.network, manifest, deposit: "1 ether" });
  async function after(seconds: number) {
    await client.mine({ blocks: 2 });
    await client.increaseTime({ seconds });
    await client.mine({ blocks: 2 });
  }
  // Longer than the views' patience, but near enough to the clock for a verdict.
  await after(100);
  await client.setStorageAt({ address: flag, index: 0, value: `0x${"1".padStart(64, "0")}` });
  await client.mine({ blocks: 1 });
  expect(await agreed(copy, client, account), "it has only just begun to hold").toBe("");
  await after(300);
  expect(await agreed(copy, client, account)).toMatch(/did not run/);
});
