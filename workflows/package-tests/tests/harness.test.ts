// run.sh repeats every run of this file in the real sandbox, and compares outcome, calls, reads and log.
import { readFileSync, readdirSync } from "node:fs";
import { Revert, RunError, type Scenario, runWorkflow, testAccount } from "@ditto/workflow/testing";
import { encodeErrorResult, erc20Abi, parseAbi, toHex } from "viem";
import { expect, test } from "vitest";

const sandbox = `${process.env.REPOSITORY}/crates/sandbox`;
const read = (path: string) => readFileSync(`${sandbox}/${path}`, "utf8");
const token = "0xA0b86991c6218b36c1d19D4a2e9Eb0cE3606eB48";
const transfer = (value: bigint, to = testAccount) =>
  ({ address: token, abi: erc20Abi, eventName: "Transfer", args: { from: token, to, value } }) as const;

function run(body: string, scenario?: Scenario) {
  const head = `import { erc20Abi as abi, parseEventLogs, getAbiItem } from "viem"; const address = "${token}";`;
  return runWorkflow({ code: `${head} export default { async run(ctx: any) {\n${body}\n} };` }, scenario);
}

test("time and chance come from the scenario, in UTC", async () => {
  const body =
    "ctx.log(ctx.timestamp, new Date().getHours(), ctx.slot, ctx.args); ctx.log(Math.random(), ctx.occurrence, ctx.account)";
  const [first, same, next] = await Promise.all(
    [7, 7, 8].map((slot) => run(body, { slot, time: "2027-03-01T12:00:00+02:00", args: { a: 5n } })),
  );
  expect(first.logs[0]).toBe('1803895200000 10 7n {"a":"5"}');
  expect(same.logs).toEqual(first.logs);
  expect(parseFloat(next.logs[1])).not.toBe(parseFloat(first.logs[1]));
});

test("a cost's estimate explains a revert by its text, or by an error of the call's ABI", async () => {
  const errors = parseAbi(["error Paused(uint256 until)"]);
  const returns = {
    name: new Revert("no name"),
    symbol: new Revert(encodeErrorResult({ abi: errors, args: [7n] })),
  };
  const { logs } = await run(
    `for (const functionName of ["name", "symbol"]) {
      const calls = [{ to: address, abi: [...abi, ...ctx.args.errors], functionName }];
      ctx.log(await ctx.chain(1).estimateMaxCost({ calls }).catch((error) => error.message));
    }`,
    { args: { errors }, chains: { 1: { contracts: [{ address: token, abi: erc20Abi, returns }] } } },
  );
  expect(logs).toEqual(["the call reverted: no name", "the call reverted: Paused(7n)"]);
});

test("every kind of read is answered", async () => {
  const returns = {
    balanceOf: async (owner: string) => (owner === testAccount ? 5n : 0n),
    symbol: new Revert("no symbol"),
  };
  const chain = {
    block: { number: 100n, baseFeePerGas: 7n },
    contracts: [{ address: token, abi: erc20Abi, returns }],
    balances: { [token]: 9n },
    code: { [token]: "0x60AB" },
    storage: { [token]: { 3: 4n } },
    history: { 99: { balances: { [token]: 8n } } },
    logs: [
      transfer(1n),
      transfer(2n, token),
      { ...transfer(3n), blockNumber: 95n },
      { ...transfer(4n), blockNumber: 10n },
    ],
  } as const;
  const { logs } = await run(
    `const chain = ctx.chain(1), balance = { address, abi, functionName: "balanceOf", args: [ctx.account] }, symbol = { address, abi, functionName: "symbol" };
    ctx.log(await chain.readContract(balance), (await chain.simulateContract(balance)).result, await chain.readContract(symbol).catch((error) => error.cause.reason));
    ctx.log((await chain.multicall({ contracts: [balance, symbol] })).map((one) => one.result ?? one.status));
    ctx.log(...await Promise.all([100, 99, 35, 101].map((blockNumber) => chain.getBalance({ address, blockNumber }).catch((error) => error.name))));
    ctx.log(await chain.getCode(address), await chain.getStorageAt({ address, slot: 3n }), await chain.getBlockNumber(), await chain.getGasPrice());
    ctx.log((await chain.getLogs({ address, event: getAbiItem({ abi, name: "Transfer" }), args: { to: ctx.account }, fromBlock: 90n })).map((log) => log.args.value));`,
    { chains: { 1: chain } },
  );
  expect(logs).toEqual([
    "5n 5n no symbol",
    '["5","failure"]',
    "9n 8n ReadRefused ReadRefused",
    `0x60ab ${toHex(4, { size: 32 })} 100n 1000000007n`,
    '["3","1"]',
  ]);
});

test("events are decoded and can be discarded", async () => {
  const body =
    'ctx.log(parseEventLogs({ abi, logs: ctx.events }).map((log) => log.args.value), ctx.moreEvents); ctx.log(ctx.events[0]); return "discard"';
  const { logs, discarded } = await run(body, { events: [transfer(1n), transfer(2n)], moreEvents: true });
  expect([logs[0], discarded]).toEqual(['["1","2"] true', true]);
});

test("state and feeds reach the run", async () => {
  const body =
    'ctx.log(ctx.feed("nav"), ctx.pyth("eth")); return { state: { sum: ctx.state.sum + ctx.pyth("eth").price, text: ctx.feed("nav").value } }';
  const { state, calls } = await run(body, { state: { sum: 2n ** 200n }, feeds: { nav: "5n", eth: { price: 3n } } });
  expect([state, calls]).toEqual([{ sum: 2n ** 200n + 3n, text: "5n" }, []]);
});

/** Defines `item(key, ...values)`, which has one call for each value. */
const withItems = "const item = (key, ...values) => ({ key, calls: values.map((value) => ({ to: address, value })) });";
const pay = (value: bigint) => ({ to: token, value, data: "0x" });

test("a list is reported by item, with each key in one spelling", async () => {
  const report = await run(
    `${withItems} return { calls: [{ to: address }], items: [item(address, 1n, 2n), item(7, 3n), item(8n, 4n), item("\\uFEFFMüller", 5n), item("0xABC", 6n)] }`,
  );
  expect(report.items.map(({ key }) => key)).toEqual([token.toLowerCase(), "7", "8", "\uFEFFMüller", "0xABC"]);
  expect(report.items[0].calls).toEqual([pay(1n), pay(2n)]);
  expect(report.calls).toEqual([0n, 1n, 2n, 3n, 4n, 5n, 6n].map(pay));
  expect(report.itemsLeft).toBe(0);
});

test("handled items are left out, wherever they are in the list", async () => {
  const body = `${withItems} return { calls: [{ to: address }], items: [item("new", 1n), item(address.toLowerCase(), 2n), item("7", 3n)] }`;
  expect((await run(body, { handled: [token, 7n] })).calls).toEqual([pay(0n), pay(1n)]);
  expect((await run(body, { handled: ["", 7] })).calls).toEqual([pay(1n), pay(2n)]);
  expect(await run(body, { handled: ["", "new", token, 7] })).toMatchObject({
    calls: [],
    items: [],
    itemsLeft: 0,
    discarded: false,
  });
});

test("a long list continues, and saves its state at the end", async () => {
  const body = `${withItems} return { items: Array.from({ length: 600 }, (_, key) => item(key, 1n)), state: ctx.state + 1 }`;
  const first = await run(body, { state: 1 });
  expect([first.items.length, first.itemsLeft, first.state]).toEqual([512, 88, 1]);
  const last = await run(body, { state: first.state, handled: first.items.map(({ key }) => key) });
  expect([last.items[0].key, last.calls.length, last.itemsLeft, last.state]).toEqual(["512", 88, 0, 2]);
});

test("items that exceed the output are left for later", async () => {
  const { items, itemsLeft } = await run(
    'return { items: [1, 2, 3].map((key) => ({ key, calls: [{ to: address, data: "0x" + "ab".repeat(50_000) }] })) }',
  );
  expect([items.length, itemsLeft]).toEqual([2, 1]);
});

test("an empty list and plain calls have no items", async () => {
  expect(await run("return { items: [] }")).toMatchObject({ calls: [], items: [], itemsLeft: 0, discarded: false });
  expect(await run("return [{ to: address }]")).toMatchObject({ calls: [pay(0n)], items: [], itemsLeft: 0 });
});

test.each([
  ["{ items: undefined }", "items: undefined is not an array"],
  ["{ items: [], item: 1 }", "item: a result with items has only"],
  ["{ items: [], state: 1 }", "the manifest needs `state = true`"],
  ["{ items: [null] }", "items[0]: expected { key, calls }"],
  ["{ items: [item(1.5, 1n)] }", "items[0].key"],
  ['{ items: [item("", 1n)] }', "items[0].key"],
  ['{ items: [item("\\uD800", 1n)] }', "items[0].key"],
  ['{ items: [item("é".repeat(34), 1n)] }', "68 bytes, and may have 66"],
  ['{ items: [item(1, 1n), item("1", 1n)] }', "items[1].key: items[0] has the key"],
  ["{ items: [item(address, 1n), item(address.toLowerCase(), 1n)] }", "items[1].key: items[0] has the key"],
  ["{ items: [item(1)] }", "an item needs a call"],
  ["{ items: [item(1, 1)] }", "items[0].calls[0].value"],
  ['{ items: [{ ...item(1, 1n), name: "Ann" }] }', "an item has only key and calls"],
  ['{ items: [{ key: 1, calls: [{ to: "0x" + "0".repeat(40) }] }] }', "the zero address"],
  ["{ items: Array.from({ length: 10_001 }, (_, key) => item(key, 1n)) }", "a run may have 10000"],
])("the list %s is refused", async (result, message) => {
  await expect(run(`${withItems} return ${result}`)).rejects.toMatchObject({
    outcome: "bad_output",
    message: expect.stringContaining(message),
  });
});

test("the log is cut", async () => {
  const { logs } = await run('for (let i = 0; i < 70; i++) console.log("é".repeat(600))');
  expect(logs).toEqual(Array(64).fill(`${"é".repeat(510)}...`));
});

test.each([
  ["fetch('x')", "threw"],
  ["new Intl.NumberFormat()", "threw"],
  ["Array.prototype.extra = 1", "threw"],
  ["ctx.args.a = 1", "threw"],
  ["await new Promise(() => {})", "threw"],
  ["Promise.reject(new Error('lost'))", "threw"],
  ["const f = () => 1 + f(); f()", "threw"],
  ["return [{ to: address, value: 1 }]", "bad_output"],
  ["return { state: 1 }", "bad_output"],
  ["return [{ to: address, data: '0x' + '00'.repeat(140_000) }]", "output_too_large"],
  ["try { ctx.chain(5) } catch {}", "unsupported_chain"],
  ["for (;;) await ctx.chain(1).getBlock().catch(() => {})", "too_many_reads"],
  ["await import('viem')", "forbidden_import"],
  ["for (;;);", "timed_out"],
  ["new Uint8Array(100 << 20)", "out_of_memory"],
])("%s ends as %s", async (body, outcome) => {
  await expect(run(body, { chains: { 1: {} } })).rejects.toMatchObject({ outcome });
});

test("an error has the author's line and the log", async () => {
  const error = await run("ctx.log('before');\n\nthrow new Error('here')").catch((error) => error);
  expect(error).toMatchObject({ message: "here", logs: ["before"], stack: expect.stringContaining("workflow.ts:4:") });
});

test("a name outside the viem subset is refused", async () => {
  await expect(
    runWorkflow({ code: 'import { http } from "viem"; export default { run() { http(); } };' }),
  ).rejects.toThrow("http");
});

test.each([
  [
    { chains: { 1: { contracts: [{ address: token, abi: erc20Abi, returns: {} }] } } },
    "`chains.1.contracts`: the run calls decimals",
  ],
  [
    { chains: { 1: { contracts: [{ address: token, abi: erc20Abi, returns: { decimals: 256 } }] } } },
    "returns.decimals`",
  ],
  [{ chain: {} }, "`scenario.chain`"],
  [{ time: 1_800_000_000_000 }, "not milliseconds"],
  [{ time: "2027-01-31T12:00:00" }, "`time`"],
  [{ time: "2027-02-30T12:00:00Z" }, "`time`"],
  [{ args: { amount: 1e18 } }, "`args.amount`"],
  [{ events: [{ ...transfer(1n), args: { to: token } }] }, "`events[0].args.from`"],
  [{ state: "x".repeat(300) }, "256 bytes"],
  [{ feeds: { nav: 5 } }, "`feeds.nav`"],
  [{ handled: "a" }, "`handled`"],
  [{ handled: [{ key: "a" }] }, "`handled[0]`"],
])("a mistake in a scenario is named, and the script cannot catch it: %#", async (scenario, message) => {
  await expect(
    run(
      'await ctx.chain(1).readContract({ address, abi, functionName: "decimals" }).catch(() => {})',
      scenario as Scenario,
    ),
  ).rejects.toThrow(message);
});

test("the viem subset answers the sandbox's table", async () => {
  const { rows } = JSON.parse(read("tests/viem/table.json")) as {
    rows: { code: string; result?: string; stricter?: string }[];
  };
  const names = read("src/sdk/viem.js")
    .match(/^ {2}\w+,$/gm)
    ?.join("");
  const wrong = [];
  expect(rows.length).toBeGreaterThan(3000);
  while (rows.length > 0) {
    const cases = rows
      .splice(0, 200)
      .map(
        (row) =>
          `[() => (${row.code}), ${JSON.stringify(row.stricter ? undefined : row.result)}, ${JSON.stringify(row.code.slice(0, 200))}]`,
      );
    const body = `for (const [row, expected, code] of [${cases.join(",\n")}]) { let found; try { found = encode(row()); } catch {} if (found !== expected) ctx.log(code, found); }`;
    wrong.push(
      ...(
        await runWorkflow({
          code: `import { ${names} } from "viem"; ${read("tests/viem/generate/encode.js")} export default { run(ctx) { ${body} } };`,
        })
      ).logs,
    );
  }
  expect(wrong).toEqual([]);
});

const corpus = ["output", "throws"].flatMap((kind) =>
  readdirSync(`${sandbox}/tests/corpus/${kind}`).map((file) => `${kind}/${file}`),
);

// Timeouts depend on the machine.
test.each(corpus.filter((file) => !read(`tests/corpus/${file}`).includes("timed_out")))(
  "%s of the sandbox's corpus",
  async (file) => {
    const code = read(`tests/corpus/${file}`);
    const ended = await runWorkflow({ code }, { chains: { 1: {} } }).catch((error) =>
      error instanceof RunError ? error : Promise.reject(error),
    );
    expect(code.split("\n")[0]).toContain(
      ended instanceof RunError ? ended.outcome : ended.calls.length > 0 ? "calls" : "nothing_to_do",
    );
  },
);
