// `runOnAnvil` and `workflow test`, judged by balances.
import { cpSync, readFileSync, symlinkSync, unlinkSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { json } from "node:stream/consumers";
import { gunzipSync } from "node:zlib";
import { runOnAnvil, testAccount } from "@ditto/workflow/testing";
import { stringify } from "smol-toml";
import {
  type Address,
  createTestClient,
  getAddress,
  http,
  numberToHex,
  parseEther,
  publicActions,
  toEventSelector,
  walletActions,
} from "viem";
import { foundry } from "viem/chains";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { anvil, directory, exec, root, serve, workflow, workflowJson } from "./support/commands";
import { connect } from "./support/devnet";

const DAY = 86_400;
const payee = (index: number) => getAddress(numberToHex(0xa11000 + index, { size: 20 }));
const alice = payee(0);
const gas = { max_call_gas: 500_000, max_fee_per_gas: "100 gwei" };
const policy = { ...gas, max_value: "5 ether", allow: [{ target: alice, max_value: "5 ether" }] };
const script = (body: string) =>
  `import { defineWorkflow } from "@ditto/workflow";\nexport default defineWorkflow({ async run(ctx) { ${body} } });`;
const pays = (wei: string) => script(`return [{ to: "${alice}", value: ${wei} }];`);
const tools = [`PATH=${root}/node_modules/.bin:${process.env.PATH}`, `FOUNDRY_SOLC=${root}/scripts/solc`];
const example = directory();

beforeAll(async () => {
  symlinkSync(`${root}/node_modules/@account-abstraction`, "node_modules/@account-abstraction");
  cpSync(`${root}/workflows/foundry`, example, { recursive: true });
  // Otherwise vitest would find this project's settings.
  writeFileSync(`${example}/vitest.config.js`, "export default {};");
  await exec(example, "env", ...tools, "forge", "build");
});
// Another `npm install` would follow the link, and remove the repository's package.
afterAll(() => unlinkSync("node_modules/@account-abstraction"));

function project(manifest: object, code?: string) {
  const toml = stringify({ name: "tested", target_chain: 31337, triggers: [{ every: 1 }], policy, ...manifest });
  return directory({ "workflow.toml": toml, ...(code && { "workflow.ts": code }) });
}

/** An anvil whose clock is years from the machine's. */
async function start(...flags: string[]) {
  const { found, stop } = await serve(
    anvil,
    ["--port=0", `--timestamp=${Date.UTC(2031, 0, 10, 12) / 1000}`, ...flags],
    /Listening on (\S+)\n/,
  );
  onTestFinished(stop);
  const rpc = `http://${found}`;
  const client = createTestClient({ mode: "anvil", chain: foundry, transport: http(rpc), pollingInterval: 50 })
    .extend(publicActions)
    .extend(walletActions);
  await client.setBalance({ address: testAccount, value: parseEther("100") });
  const [account] = await client.getAddresses();
  return {
    rpc,
    client,
    account,
    run: (dir: string, set = {}) => runOnAnvil(dir, { rpc, set }),
    balance: (address: Address = alice) => client.getBalance({ address }),
    jumpTo: (time = 0) => client.setNextBlockTimestamp({ timestamp: BigInt(time) }),
    async deployStipend(ether: string) {
      const { abi, bytecode } = JSON.parse(readFileSync(`${example}/out/Stipend.sol/Stipend.json`, "utf8"));
      await client.waitForTransactionReceipt({
        hash: await client.deployContract({
          account,
          abi,
          bytecode: bytecode.object,
          args: [alice],
          value: parseEther(ether),
        }),
      });
    },
  };
}

type Asked = { method: string; params: unknown[] };

/** Forwards requests after `inspect`, which may change them. */
async function proxy(rpc: string, inspect: (request: Asked) => void) {
  const server = createServer(async (request, response) => {
    const body = (await json(request)) as Asked | Asked[];
    [body].flat().forEach(inspect);
    const headers = { "content-type": "application/json" };
    response
      .writeHead(200, headers)
      .end(await (await fetch(rpc, { method: "POST", headers, body: JSON.stringify(body) })).text());
  });
  await new Promise<void>((done) => server.listen(0, "127.0.0.1", done));
  onTestFinished(() => void server.close());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

test("the example passes on a plain anvil", async () => {
  expect(await exec(example, "env", ...tools, "npm", "test")).toContain("2 passed");
});

test("the example fails if its contract does not compile, although an earlier build exists", async () => {
  const broken = directory();
  cpSync(example, broken, { recursive: true });
  writeFileSync(`${broken}/src/Stipend.sol`, "contract Stipend {");
  await expect(exec(broken, "env", ...tools, "npm", "test")).rejects.toThrow("Stipend.json");
});

test("the example passes on a fork, and leaves its origin alone", async () => {
  const { rpc, client, deployStipend } = await start();
  await deployStipend("1");
  const before = await client.getBlock();
  expect(await exec(example, "env", ...tools, `FORK_URL=${rpc}`, "npm", "test")).toContain("2 passed");
  expect((await client.getBlock()).hash).toBe(before.hash);
});

test("a schedule pays each time once, until its count is used up", async () => {
  const { run, balance, jumpTo } = await start("--no-mining");
  const dir = project({
    count: 3,
    triggers: [{ cron: "0 9 L * *" }],
    steps: [{ target: alice, abi: "", args: [], value: "7" }],
  });
  for (let month = 1; month <= 4; month++) {
    const waiting = await run(dir);
    expect(waiting).toMatchObject({
      outcome: "not_due",
      published: month === 1,
      nextTime: Date.UTC(2031, month, 0, 9) / 1000,
    });
    await jumpTo(waiting.nextTime);
    expect((await run(dir)).outcome).toBe(month <= 3 ? "executed" : "not_due");
  }
  expect(await balance()).toBe(21n);
  expect(await balance(testAccount)).toBe(parseEther("100") - 21n);
});

test("nothing is paid outside the validity, or after `late_hours`", async () => {
  const { run, balance, jumpTo } = await start();
  const dir = project(
    {
      valid_after: "2031-02-01T00:00:00Z",
      valid_until: "2031-02-03T12:00:00Z",
      late_hours: 2,
      triggers: [{ cron: "0 9 * * *" }],
    },
    pays("1n"),
  );
  await run(dir);
  for (const [time, outcome] of [
    ["01-20T09", "not_due"],
    ["02-01T12", "not_due"],
    ["02-02T10", "executed"],
    ["02-04T09", "not_due"],
  ]) {
    await jumpTo(Date.parse(`2031-${time}:00:00Z`) / 1000);
    expect(await run(dir), time).toMatchObject({ outcome, published: false });
  }
  expect(await balance()).toBe(1n);
});

test("each event is paid once, also across an edit", async () => {
  const { client, account, run, balance } = await start();
  // Logs its call data as a topic.
  await client.setCode({ address: payee(1), bytecode: "0x5f355f5fa1" });
  const emit = async () =>
    client.waitForTransactionReceipt({
      hash: await client.sendTransaction({ account, to: payee(1), data: toEventSelector("Ping()") }),
    });
  const event = { chainId: 31337, contractAddress: payee(1), signature: "Ping()" };
  const dir = project({ triggers: [{ event }] }, pays("BigInt(ctx.events.length)"));
  await emit();
  expect((await run(dir)).outcome).toBe("not_due");
  await emit();
  await emit();
  await run(dir);
  expect(await balance()).toBe(2n);
  await emit();
  writeFileSync(`${dir}/workflow.ts`, pays("100n * BigInt(ctx.events.length)"));
  expect(await run(dir)).toMatchObject({ outcome: "executed", workflow: 2 });
  expect((await run(dir)).outcome).toBe("not_due");
  expect(await balance()).toBe(102n);
});

test("a condition fires once for each crossing", async () => {
  const { client, run, balance } = await start();
  // Returns its balance.
  await client.setCode({ address: payee(1), bytecode: "0x475f5260205ff3" });
  const onchain = {
    chainId: 31337,
    target: payee(1),
    abi: "price() view returns (uint256)",
    args: [],
    onchainCondition: { condition: "LESS_THAN", value: "10" },
  };
  const dir = project({ triggers: [{ onchain, once_per_crossing: true }] }, pays("1n"));
  const paid = [];
  for (const value of [20n, 5n, 4n, 20n, 5n]) {
    await client.setBalance({ address: payee(1), value });
    await run(dir);
    paid.push(await balance());
  }
  expect(paid).toEqual([0n, 1n, 1n, 1n, 2n]);
});

test("state follows snapshots, and both programs continue each other's runs", async () => {
  const { rpc, client, run, balance } = await start();
  const dir = project(
    { state: true },
    script(`const value = (ctx.state ?? 1n) * 10n; return { calls: [{ to: "${alice}", value }], state: value };`),
  );
  const empty = await client.snapshot();
  await run(dir);
  const paidOnce = await client.snapshot();
  await client.increaseTime({ seconds: 400 * DAY });
  expect(await workflowJson(dir, "test", "--rpc", rpc)).toMatchObject({ outcome: "executed", published: false });
  await run(dir);
  expect(await balance()).toBe(1110n);
  await client.revert({ id: paidOnce });
  await run(dir);
  expect(await balance()).toBe(110n);
  await client.revert({ id: empty });
  expect((await run(dir)).published).toBe(true);
  expect(await balance()).toBe(10n);
});

test("the policy and the chain's daily budget refuse", async () => {
  const { rpc, client, run, balance } = await start();
  const dir = project(
    { args: { ether: 2 }, policy: { ...policy, allow: [{ ...policy.allow[0], budget: { per_day: "5 ether" } }] } },
    pays("BigInt(ctx.args.ether) * 10n ** 18n"),
  );
  await run(dir);
  await run(dir);
  expect(await run(dir)).toMatchObject({ outcome: "refused", diagnostics: [{ code: "validation" }] });
  await expect(workflow(dir, "test", "--rpc", rpc)).rejects.toThrow("tested is refused");
  expect(await balance()).toBe(parseEther("4"));
  await client.increaseTime({ seconds: DAY });
  expect((await run(dir, { "args.ether": 6 })).diagnostics.at(-1)?.code).toBe("policy");
  await run(dir);
  expect(await balance()).toBe(parseEther("6"));
});

test("a script's failure names its line, and the error of its read", async () => {
  const { rpc, deployStipend } = await start();
  await deployStipend("1");
  const dir = project(
    {},
    readFileSync(`${example}/workflow.ts`, "utf8").replace(
      'functionName: "checkUpkeep"',
      'functionName: "performUpkeep"',
    ),
  );
  const set = { args: { chainId: 31337, stipend: "0x5FbDB2315678afecb367f032d93F642f64180aa3" } };
  const { outcome, diagnostics } = await runOnAnvil(dir, { rpc, set, artifacts: `${example}/out` });
  expect(outcome).toBe("refused");
  expect(diagnostics.map(({ message }) => message).join()).toMatch(/workflow\.ts:15.*TooEarly\(nextPayment: \d+\)/s);
});

test("a script gets a feed's value, and an empty account is named as the cause", async () => {
  const { rpc, balance } = await start();
  const dir = project(
    { triggers: [{ feed: "wei" }], feeds: { wei: { signer: alice } } },
    pays('BigInt(ctx.feed("wei").value)'),
  );
  const options = { rpc, feeds: { wei: "5" } };
  expect((await runOnAnvil(dir, { ...options, set: { account: payee(1) } })).diagnostics.at(-1)?.code).toBe(
    "lacks_funds",
  );
  await runOnAnvil(dir, options);
  expect(await balance()).toBe(5n);
});

test("a call that fails only in its block is a revert", async () => {
  const { client, run, balance } = await start();
  // Reverts if gas has a price, which it has not in a dry run.
  await client.setCode({ address: alice, bytecode: "0x3a600557005b5f5ffd" });
  expect(await run(project({}, pays("1n")))).toMatchObject({ outcome: "reverted", operations: [] });
  expect(await balance()).toBe(0n);
});

test("a real network pays a list as the test does", async () => {
  const payees = Array.from({ length: 20 }, (_, index) => payee(100 + index));
  const devnet = await connect();
  const { client: real, account, key } = await devnet.user("tested on anvil");
  const allow = payees.map((target) => ({ target, max_value: "1 ether" }));
  const limits = { ...policy, allow, max_fees_per_day: "5 ether", max_value_per_day: "5 ether" };
  const code = script(
    "return { items: ctx.args.payees.map((to, index) => ({ key: to, calls: [{ to, value: BigInt(index + 1) }] })) };",
  );
  const dir = project(
    { ...devnet.tables, account, count: 1, on_failure: "skip", args: { payees }, policy: limits },
    code,
  );
  const { client, run, balance } = await start();
  await client.setBalance({ address: account, value: parseEther("10") });
  for (const chain of [client, real]) await chain.setCode({ address: payees[3], bytecode: "0x5f5ffd" });
  const realBalances = () => Promise.all(payees.map((address) => real.getBalance({ address })));

  const { operations, diagnostics } = await run(dir);
  expect(operations.length).toBeGreaterThan(1);
  expect(diagnostics.at(-1)?.code).toBe("items_skipped");
  const tested = await Promise.all(payees.map((address) => balance(address)));
  expect(tested).toEqual(payees.map((_, index) => (index === 3 ? 0n : BigInt(index + 1))));
  // On a fork, the account exists and has the real network's module.
  const fork = await start(`--fork-url=${devnet.tables.chains[31337].rpc[0]}`);
  await fork.run(dir);
  expect(await Promise.all(payees.map((address) => fork.balance(address)))).toEqual(tested);
  expect(await realBalances(), "the manifest's own endpoint is not used").toEqual(payees.map(() => 0n));

  await workflow(dir, "publish", "--key", key, "--yes");
  await expect.poll(realBalances, { timeout: 180_000, interval: 1_000 }).toEqual(tested);
});

test("it signs nothing, and only asks another node for its name", async () => {
  const { rpc, balance } = await start();
  const dir = project({}, pays("1n"));
  const methods = new Set<string>();
  const other = await proxy(rpc, (request) => {
    methods.add(request.method);
    request.method = request.method.replace("web3_clientVersion", "net_version");
  });
  await expect(runOnAnvil(dir, { rpc: other })).rejects.toThrow("not anvil");
  expect([...methods].filter((method) => method !== "eth_chainId")).toEqual(["web3_clientVersion"]);
  await expect(runOnAnvil(dir, { rpc, set: { target_chain: 1 } })).rejects.toThrow("--chain-id 1");
  await runOnAnvil(dir, { rpc: await proxy(rpc, ({ method }) => methods.add(method)) });
  expect([...methods].filter((method) => /send|sign/i.test(method))).toEqual(["eth_sendUnsignedTransaction"]);
  expect(await balance()).toBe(1n);
});

test("`run --slot` reads at a future time, or says that it cannot", async () => {
  const { rpc, client, deployStipend } = await start();
  await deployStipend("1");
  const network = `network={ genesis_seconds = ${(await client.getBlock()).timestamp}, slot_seconds = 12 }`;
  const after = (days: number, url: string) =>
    workflowJson(
      example,
      "run",
      "--rpc",
      url,
      "--account",
      testAccount,
      "--set",
      network,
      `--slot=${(days * DAY) / 12}`,
    );
  expect((await after(29, rpc)).outcome).toBe("nothing_to_do");
  expect(await after(31, rpc)).toMatchObject({ outcome: "calls", trial: { works: true } });
  const ignoring = await proxy(rpc, ({ params }) => params.splice(3));
  expect((await after(31, ignoring)).warnings.join()).toContain("cannot override a call's time");
});

test("dapps do not download the contracts that a test deploys", () => {
  const built = "node_modules/@ditto/workflow/engine/built";
  const whole = readFileSync(`${built}/module.wasm`);
  const actions = gunzipSync(Buffer.from(readFileSync(`${built}/module.js`, "utf8").split('"')[1], "base64"));
  for (const name of ["AttestationCenter", "DittoAccount", "DittoHook", "DittoValidatorModule", "WorkflowRegistry"]) {
    const sample = JSON.parse(readFileSync(`${root}/abi/${name}.json`, "utf8")).bytecode.slice(6_000, 6_512);
    expect(
      [whole, actions].map((module) => module.includes(sample) || module.includes(sample, "hex")),
      name,
    ).toEqual([true, false]);
  }
});
