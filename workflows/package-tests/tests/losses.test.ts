// What the commands report about work that was skipped or given up. Runs begin on the network, and expire on a copy of its chain.
import { readFileSync, writeFileSync } from "node:fs";
import { setTimeout } from "node:timers/promises";
import { listWorkflows } from "@ditto/workflow/actions";
import { stringify } from "smol-toml";
import { type Address, keccak256, parseEther, slice, toHex, zeroAddress } from "viem";
import { afterAll, beforeAll, expect, inject, onTestFinished, test } from "vitest";
import { directory, root, workflow, workflowJson } from "./support/commands";
import { connect, copyChain } from "./support/devnet";
import { failingEndpoint } from "./support/failures";
import { unlimited } from "./support/limits";

const live = await connect();
const bank = await live.wallet("losses");
const demo = JSON.parse(readFileSync(`${root}/abi/DemoToken.json`, "utf8"));
const TRANSFER = "transfer(address to, uint256 amount)";
const HOUR = 3600;
/** More than a script receives at once. */
const EVENTS = 600;
const shop = slice(keccak256(toHex(`shop ${bank.account.address}`)), 12);
/** Emits `Order()` in a loop. */
const SHOP_CODE =
  `0x61${toHex(EVENTS, { size: 2 }).slice(2)}5b7f${keccak256(toHex("Order()")).slice(2)}5f5fa1600190038060035700` as const;
/** The first address begins with zeros. Each person gets 1,000 and as many cents as their position. */
const staff = [
  toHex(0xabcdef, { size: 20 }),
  ...Array.from({ length: 1999 }, (_, index) => slice(keccak256(toHex(`staff ${index}`)), 12)),
].sort();
const payroll = (people: string[]) =>
  `address,amount\n${people.map((address, index) => `${address},${(1000 + index / 100).toFixed(2)}\n`).join("")}`;
const payrollWithIds = (people: string[]) =>
  `id,address,amount\n${people.map((address, index) => `E${index},${address},1000\n`).join("")}`;

type Job = Awaited<ReturnType<typeof publish>>;
let token: Address;
let salaries: Job;
let orders: Job;
let daily: Job;
let wages: Job;
let paydays: Job;
let invoices: Job;
let moved: Job;
let clock: typeof bank;
let later: Awaited<ReturnType<typeof copyChain>>;

const balanceOf = (holder: Address) =>
  bank.readContract({ address: token, abi: demo.abi, functionName: "balanceOf", args: [holder] });
/** A command's output in one line, also if it exits with 1. */
const output = async (file: string, ...args: string[]) =>
  (await workflow(".", ...args, "--network", file).catch(String)).replace(/\s+/g, " ");

async function publish(name: string, funds: bigint, fields: object, files = {}) {
  const { client, account, key } = await live.user(`losses ${name}`);
  await client.waitForTransactionReceipt({
    hash: await client.writeContract({ address: token, abi: demo.abi, functionName: "mint", args: [account, funds] }),
  });
  const policy = { max_fee_per_gas: "100 gwei", max_call_gas: 5_000_000, allow: [{ target: token, call: TRANSFER }] };
  const dir = directory({
    "workflow.toml": stringify(unlimited({ name, account, late_hours: 1, policy, ...fields, ...live.tables })),
    ...files,
  });
  const published = await workflowJson(dir, "publish", "--key", key, "--yes");
  return {
    id: `${published.workflow}`,
    account,
    dir,
    key,
    cancel: () => workflow(dir, "cancel", name, "--key", key, "--yes"),
  };
}

/** Checks that every command reports a loss, and `watch` only once. Returns the output of `status`, and its file's keys by outcome. */
async function reported({ id, account, dir }: Job, loss: string) {
  const watch = () => output(later.file, "watch", id, "--once", "--state", `${dir}/watched.json`);
  const status = await output(later.file, "status", id, "--csv", `${dir}/items.csv`);
  expect(status).toContain(loss);
  expect(await output(later.file, "list", "--account", account)).toContain(loss);
  expect(await output(later.file, "list", "--account", account, "--no-run")).toContain(loss);
  expect(await watch()).toContain(loss);
  expect(await watch()).not.toContain(loss);
  const rows = readFileSync(`${dir}/items.csv`, "utf8")
    .split("\n")
    .map((row) => row.split(","));
  return { status, keys: (outcome: string) => rows.filter((row) => row[2] === outcome).map((row) => row[1]) };
}

const retry = ({ id, key }: Job, ...flags: string[]) =>
  output(later.file, "retry", id, "--key", key, "--yes", ...flags);
const laterBalances = (holders: Address[]) =>
  Promise.all(
    holders.map((holder) =>
      clock.readContract({ address: token, abi: demo.abi, functionName: "balanceOf", args: [holder] }),
    ),
  );
/** anvil finalizes a block after two epochs. */
const finalize = () => clock.mine({ blocks: 65 });

/** The export's rows; none if it fails. */
async function exported({ id, dir }: Job, network = later.file, ...flags: string[]) {
  writeFileSync(`${dir}/items.csv`, "");
  await output(network, "status", id, "--csv", `${dir}/items.csv`, ...flags);
  return readFileSync(`${dir}/items.csv`, "utf8")
    .split("\n")
    .slice(1, -1)
    .map((row) => row.split(","));
}
const outcomes = async (...args: Parameters<typeof exported>) => (await exported(...args)).map((row) => row[2]);

beforeAll(async () => {
  const hash = await bank.deployContract({
    abi: demo.abi,
    bytecode: demo.bytecode.object ?? demo.bytecode,
    args: ["Dollar", "USD"],
  });
  token = (await bank.waitForTransactionReceipt({ hash })).contractAddress as Address;
  await bank.setCode({ address: shop, bytecode: SHOP_CODE });
  // The token refuses the second order's recipient.
  const script = `const pay = (to: string) => [{ to: "${token}", data: "0xa9059cbb" + to.slice(2).padStart(64, "0") + "1".padStart(64, "0") }];
    export default { run: (ctx: any) => ({ items: ctx.events.map((_: unknown, n: number) => ({ key: "order-" + n, calls: pay(n === 1 ? "${zeroAddress}" : "${shop}") })) }) };`;
  const event = { signature: "Order()", contractAddress: shop, chainId: live.network.chainId };
  const cron = `0 ${(new Date().getUTCHours() + 12) % 24} * * *`;
  const once = { triggers: [{ every: 1 }], count: 1 };
  const payments = { file: "staff.csv", token, decimals: 18 };
  [salaries, orders, daily, wages, paydays, invoices, moved] = await Promise.all([
    publish(
      "salaries",
      parseEther("3000.03"),
      { ...once, payments: { ...payments, any_recipient: true } },
      { "staff.csv": payroll(staff) },
    ),
    publish("orders", 4n, { triggers: [{ event }], on_failure: "skip" }, { "workflow.ts": script }),
    publish("daily", 9n, { triggers: [{ cron }], steps: [{ target: token, abi: TRANSFER, args: [shop, 1] }] }),
    publish("wages", parseEther("1000"), { ...once, payments }, { "staff.csv": payroll(staff.slice(10, 14)) }),
    publish(
      "paydays",
      parseEther("9000"),
      { triggers: [{ cron }], payments },
      { "staff.csv": payroll(staff.slice(20, 22)) },
    ),
    publish("invoices", 1n, once, { "workflow.ts": script.replace("ctx.events", "[1, 2, 3]") }),
    publish(
      "moved",
      parseEther("9000"),
      { triggers: [{ cron }], payments: { ...payments, id_column: "id" } },
      { "staff.csv": payrollWithIds(staff.slice(30, 32)) },
    ),
  ]);
  await bank.sendTransaction({ to: shop });
  for (const { account } of [salaries, orders, wages, invoices]) {
    while ((await balanceOf(account)) !== 0n) await setTimeout(500);
  }
  later = await copyChain();
  clock = await (await connect(later.file)).wallet("losses");
  await clock.increaseTime({ seconds: 48 * HOUR });
  await clock.mine({ blocks: 1 });
  // Operators would keep trying its long list.
  await Promise.all([salaries, wages, invoices].map((job) => job.cancel()));
});
afterAll(async () => {
  await later?.stop();
  await orders?.cancel();
});

test("a run in progress counts all of its events, and every view has its skipped item", async () => {
  expect(await output(live.file, "status", orders.id, "--no-run")).toContain(
    "4 executed, 1 skipped, 595 open, including 100 waiting events",
  );
  expect(await output(live.file, "list", "--account", orders.account, "--no-run")).toContain("it skipped 1 item");
  for (const path of [`account/${orders.account}`, `workflow/${orders.id}`]) {
    expect(await (await fetch(`${inject("devnet").operator}/${path}`)).text()).toMatch(
      /Needs attention.*It skipped 1 item/s,
    );
  }
});

test("rows whose transfers the token does not log are unconfirmed, and `retry` does not repeat them", async () => {
  const silent = slice(keccak256(toHex("silent token")), 12);
  // Every call returns 18, which serves as its decimals, and is no `false`.
  await bank.setCode({ address: silent, bytecode: "0x60125f5260205ff3" });
  const job = await publish(
    "silent",
    0n,
    {
      triggers: [{ every: 1 }],
      count: 1,
      policy: { max_fee_per_gas: "100 gwei", max_call_gas: 500_000 },
      payments: { file: "staff.csv", token: silent, decimals: 18 },
    },
    { "staff.csv": payroll(staff.slice(40, 42)) },
  );
  await expect.poll(() => outcomes(job, live.file), { timeout: 120_000 }).toEqual(["unconfirmed", "unconfirmed"]);
  expect(await output(live.file, "retry", job.id, "--key", job.key, "--yes")).toContain("nothing to do");
  expect(await listWorkflows(bank, { network: live.network, account: job.account })).toMatchObject([
    { successes: 0, history: [{ outcome: "unconfirmed", payments: [] }] },
  ]);
});

test("a payroll of 2,000 names the people whom it gave up", async () => {
  expect(await Promise.all(staff.slice(0, 4).map(balanceOf))).toEqual(
    ["1000", "1000.01", "1000.02", "0"].map((amount) => parseEther(amount)),
  );
  const { status, keys } = await reported(salaries, "ended with 1997 items");
  expect(status).toContain(staff[3]);
  expect([keys("executed"), keys("given_up")]).toEqual([staff.slice(0, 3), staff.slice(3)]);
});

test("expired events are named apart from the items that were paid", async () => {
  const { keys } = await reported(orders, "600 events expired");
  expect(keys("skipped")).toEqual(["order-1"]);
  expect(keys("given_up")).toEqual(Array.from({ length: 495 }, (_, index) => `order-${index + 5}`));
  expect(new Set(keys("expired")).size).toBe(100);
});

test("missed due times are reported, and not also as given up", async () => {
  const { status, keys } = await reported(daily, "2 due times passed without a run");
  expect(keys("missed")).toHaveLength(2);
  expect(status).not.toContain("given up");
});

test("given-up rows are paid or settled once, and only when their deadline is finalized", async () => {
  await clock.writeContract({
    address: token,
    abi: demo.abi,
    functionName: "mint",
    args: [wages.account, parseEther("9000")],
  });
  expect(await retry(wages)).toContain("not finalized");
  expect(await retry(wages, "--settled")).toContain("not finalized");
  await finalize();
  await retry(wages, "--item", staff[11], "--settled");
  await retry(wages, "--item", staff[11], "--item", staff[12]);
  await retry(wages, "--item", staff[12]);
  expect(await laterBalances(staff.slice(10, 14))).toEqual([parseEther("1000"), 0n, parseEther("1000.02"), 0n]);
  expect(await outcomes(wages)).toEqual(["executed", "settled", "paid_later", "given_up"]);
});

test("repeating `retry` does not move on to an earlier payday", async () => {
  await finalize();
  await retry(paydays);
  expect(await retry(paydays)).toContain("nothing to do");
  expect(await laterBalances(staff.slice(20, 22))).toEqual([parseEther("1000"), parseEther("1000.01")]);
  expect(await outcomes(paydays)).toEqual(["missed", "missed", "paid_later", "paid_later"]);
});

test("`retry` pays an address that the sheet has replaced only if `--item` names its row", async () => {
  const [kept, old, replacement] = staff.slice(30, 33);
  writeFileSync(`${moved.dir}/staff.csv`, payrollWithIds([kept, replacement]));
  await workflow(moved.dir, "publish", "--network", later.file, "--key", moved.key, "--yes");
  await finalize();
  expect(await retry(moved)).toContain('"E1": the sheet has replaced its address');
  expect(await retry(moved)).toContain("nothing was sent");
  expect(await laterBalances([kept, old, replacement])).toEqual([parseEther("1000"), 0n, 0n]);
  await retry(moved, "--item", "E1");
  expect(await laterBalances([kept, old, replacement])).toEqual([parseEther("1000"), parseEther("1000"), 0n]);
});

test("a script's given-up item can be settled, and is then never called unpaid", async () => {
  await finalize();
  expect(await retry(invoices)).toContain("calls are not recorded");
  await retry(invoices, "--item", "order-1", "--settled");
  expect(await outcomes(invoices)).toEqual(["executed", "settled", "given_up"]);
  expect(await outcomes(invoices, later.file, "--no-run")).toEqual(["executed", "unknown"]);
});

test("if any request fails, the export stays the same, fails, or says what is unknown", async () => {
  const [rpc] = (await connect(later.file)).tables.chains[live.network.chainId].rpc;
  const endpoint = await failingEndpoint(rpc);
  onTestFinished(endpoint.stop);
  const file = `${directory({ "network.toml": readFileSync(later.file, "utf8").replaceAll(new URL(rpc).host, new URL(endpoint.url).host) })}/network.toml`;
  for (const job of [wages, paydays]) {
    const usual = await exported(job);
    const isTrue = (row: string[]) =>
      row[2] === "unknown" || usual.some((known) => `${known.slice(0, 3)}` === `${row.slice(0, 3)}`);
    const accepts = (rows: string[][]) =>
      ["", `${usual}`].includes(`${rows}`) || (rows.every(isTrue) && rows.some((row) => row[2] === "unknown"));
    const swept = await endpoint.sweep(() => exported(job, file, "--no-run"), accepts);
    expect(swept).toMatchObject({ usual, wrong: [] });
  }
});

test("`check` and `import` refuse a payroll that cannot be published", async () => {
  const { dir } = salaries;
  writeFileSync(`${dir}/staff.csv`, payroll([...staff, ...staff.map((address) => slice(keccak256(address), 12))]));
  const sheet = ["staff.csv", "--token", token, "--total", "4079980", "--any-recipient"];
  for (const command of [["check"], ["import", "payroll", ...sheet, "--cron", "@monthly", "--network", live.file]]) {
    await expect(workflow(dir, ...command)).rejects.toThrow(/has 4000 recipients.*holds\s+2\d{3}\s/s);
  }
});
