// Whichever request fails, each view keeps its verdict or says that it does not know. The network's nodes stop after the first runs.
import { spawn } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import * as actions from "@ditto/workflow/actions";
import { stringify } from "smol-toml";
import {
  type Address,
  createPublicClient,
  custom,
  encodeFunctionData,
  parseAbi,
  stringify as stringifyJson,
} from "viem";
import { afterAll, beforeAll, describe, expect, test, vi } from "vitest";
import { anvil, directory, outcome, serve, stop, workflow, workflowJson } from "./support/commands";
import { connect } from "./support/devnet";
import { type Request, failingEndpoint } from "./support/failures";
import { unlimited } from "./support/limits";

type Job = { id: string; account: Address; key: string };
type Node = { command: string[]; authors?: string };
type Assessment = { state: string; overdue?: boolean; reason?: { code: string } };
type Case = {
  verdict: string;
  /** The verdict of the views that run no script, if it differs. */
  withoutScript?: string;
  /** What `watch` reports. */
  alarm?: RegExp;
  fields: object;
  files?: Record<string, string>;
  tokens?: bigint;
  /** Whether operators run it until its tokens are gone. */
  hasRun?: boolean;
};

const flags = ["--no-nodes", "--operators=1", "--seed=views", `--dir=${directory()}`, `--anvil=${anvil}`];
const chain = await serve("ditto-devnet", flags, /^(\{.*\})\n/m);
const described: { rpc: string; network_file: string; token: Address; nodes: Node[] } = JSON.parse(chain.found);
const { rpc, token, nodes } = described;
const devnet = await connect(described.network_file);
const bank = await devnet.wallet("views");
const endpoint = await failingEndpoint(rpc);
const file = `${directory({ "network.toml": readFileSync(devnet.file, "utf8").replaceAll(rpc, endpoint.url) })}/network.toml`;
const operator = nodes.find((node) => node.authors) as Node;
const start = ({ command }: Node, ...more: string[]) =>
  spawn(command[0], [...command.slice(1), ...more], { stdio: "ignore" });

const [payee, watched, falseToken] = ["2", "3", "4"].map((digit) => `0x${digit.repeat(40)}` as const);
const TRANSFER = "transfer(address to, uint256 amount)";
const abi = parseAbi([
  `function ${TRANSFER}`,
  "function mint(address, uint256)",
  "function balanceOf(address) view returns (uint256)",
]);
const mint = (to: Address, amount: bigint) =>
  bank.writeContractSync({ address: token, abi, functionName: "mint", args: [to, amount] });
const mentionsToken = (key: string) => key.toLowerCase().includes(token.slice(2).toLowerCase());
const step = { target: token, abi: TRANSFER, args: [payee, 5] };
const steps = [step];
const policy = {
  max_fee_per_gas: "100 gwei",
  allow: [token, falseToken].map((target) => ({ target, call: TRANSFER })),
};
const always = [{ every: 1 }];
const later = [{ cron: `0 ${(new Date().getUTCHours() + 12) % 24} * * *` }];
const event = {
  signature: "Transfer(address indexed from, address indexed to, uint256 value)",
  contractAddress: token,
  chainId: 31337,
  filter: { to: watched },
};
const onchain = {
  target: token,
  chainId: 31337,
  abi: "balanceOf(address) returns (uint256)",
  args: [watched],
  onchainCondition: { condition: "GREATER_THAN", value: 0 },
};
const payment = JSON.stringify([
  { to: token, data: encodeFunctionData({ abi, functionName: "transfer", args: [payee, 5n] }) },
]);
const script = (body: string) => ({ "workflow.ts": `export default { async run(ctx: any) { return ${body}; } };` });
const balance = `await ctx.chain(31337).readContract({ address: "${token}", abi: ${JSON.stringify(abi)}, functionName: "balanceOf", args: [ctx.account] })`;
const ifFunded = script(`(${balance}) >= 5n ? ${payment} : []`);
const overdue = { verdict: "overdue", alarm: /did not run/ };
const unfunded = { verdict: "refused", withoutScript: "waiting", alarm: /lacks funds/ };
const payments = { file: "staff.csv", token, decimals: 18 };
const staff = {
  "staff.csv": `address,amount\n${["2", "5", "6"].map((digit) => `0x${digit.repeat(40)},1\n`).join("")}`,
};
const daily = { triggers: always, interval: 86_400 };

const CASES: Record<string, Case> = {
  "overdue event": { ...overdue, fields: { triggers: [{ event }], steps } },
  "overdue schedule": { ...overdue, fields: { triggers: always, steps } },
  "overdue condition": { ...overdue, fields: { triggers: [{ onchain }], steps, count: 1 } },
  "overdue overlap": { ...overdue, fields: { triggers: [{ event }], steps, overlap: true } },
  "overdue script": { ...overdue, withoutScript: "script_not_run", fields: { triggers: always }, files: ifFunded },
  "overdue script with an event": {
    ...overdue,
    withoutScript: "script_not_run",
    fields: { triggers: [{ event }] },
    files: ifFunded,
  },
  "script without funds": { ...unfunded, tokens: 0n, fields: { triggers: later }, files: script(payment) },
  "script that waits for funds": {
    ...unfunded,
    verdict: "waiting",
    withoutScript: "script_not_run",
    tokens: 10n,
    hasRun: true,
    fields: { triggers: always },
    files: ifFunded,
  },
  "payroll without funds": {
    ...unfunded,
    withoutScript: "refused",
    tokens: 10n ** 18n,
    fields: { triggers: later, payments },
    files: staff,
  },
  "payroll with an open row": {
    ...unfunded,
    withoutScript: "refused",
    tokens: 2n * 10n ** 18n,
    hasRun: true,
    fields: { ...daily, payments },
    files: staff,
  },
  "second step returns false": {
    verdict: "refused",
    alarm: /returns false/,
    fields: { triggers: later, steps: [step, { ...step, target: falseToken }] },
  },
  healthy: { verdict: "waiting", fields: { triggers: later, steps } },
};
/** Its funds are gone after one run. Only the tests of pausing and revoking look at it. */
const paidToday: Case = { verdict: "waiting", tokens: 5n, hasRun: true, fields: { ...daily, steps } };
const jobs: Record<string, Job> = {};

async function publish(name: string, { fields, files, tokens = 100n }: Case) {
  const { account, key } = await devnet.user(`views ${name}`);
  await mint(account, tokens);
  const dir = directory({
    "workflow.toml": stringify(unlimited({ name, account, policy, ...fields, ...devnet.tables })),
    ...files,
  });
  jobs[name] = { id: `${(await workflowJson(dir, "publish", "--key", key, "--yes")).workflow}`, account, key };
}

let beforeEvent: bigint;
let pageServer: ReturnType<typeof start> | undefined;

beforeAll(async () => {
  // It returns zero for the 68 bytes of a transfer, and 18 otherwise.
  await bank.setCode({ address: falseToken, bytecode: "0x36604414156012025f5260205ff3" });
  const running = nodes.map((node) => start(node));
  try {
    for (const [name, one] of Object.entries({ ...CASES, paidToday }).filter(([, one]) => one.hasRun)) {
      await publish(name, one);
      const left = () =>
        bank.readContract({ address: token, abi, functionName: "balanceOf", args: [jobs[name].account] });
      await vi.waitUntil(async () => (await left()) === 0n, { timeout: 200_000, interval: 1000 });
    }
  } finally {
    await Promise.all(running.map(stop));
  }
  await bank.setIntervalMining({ interval: 0 });
  await bank.setAutomine(true);
  for (const [name, one] of Object.entries(CASES).filter(([, one]) => !one.hasRun)) await publish(name, one);
  beforeEvent = (await bank.getBlock()).number;
  await bank.increaseTime({ seconds: 8 });
  await mint(watched, 1n);
  await endpoint.mine();
  // Without its operator set, the operator serves pages, but runs nothing. Its own EVM would keep the state between two visits.
  const settings = [`rpc=["${endpoint.url}"]`, `contracts.obls="${payee}"`, 'evm.calls="node"'];
  pageServer = start(operator, ...settings.map((setting) => `--set=chains.31337.${setting}`));
  await vi.waitFor(() => fetch(`${operator.authors}/`), { timeout: 60_000, interval: 500 });
});

afterAll(async () => {
  if (pageServer) await stop(pageServer);
  endpoint.stop();
  await chain.stop();
});

const command = (...args: string[]) => outcome(...args, "--network", file);

function nameOf({ state, overdue, reason }: Assessment) {
  if (reason?.code === "script_not_run") return reason.code;
  return overdue ? "overdue" : state;
}

/** The verdict that a command prints, which its exit code must match. */
async function printed(...args: string[]) {
  const { code, stdout } = await command(...args, "--format", "json");
  const report = stdout && JSON.parse(stdout);
  const verdict = report ? nameOf((report.workflows?.[0] ?? report).assessment) : "error";
  expect(code === 0, verdict).toBe(["waiting", "owed"].includes(verdict));
  return verdict;
}

async function listed({ account }: Job) {
  const request = (asked: Request) =>
    endpoint.answer(asked).then(({ result, error }) => (error ? Promise.reject(error) : result));
  const client = createPublicClient({ transport: custom({ request }, { retryCount: 0 }) });
  return actions.listWorkflows(client, { network: devnet.network, account }).then(
    ([only]) => nameOf(only.assessment),
    () => "error",
  );
}

/** A page, or nothing if it is not available. */
async function visit(account: Address, path: string) {
  const response = await fetch(`${operator.authors}/${path}`);
  const page = await response.text();
  expect(page, "errors may name the operator's private endpoint").not.toContain("internal error");
  // An action that needs no transaction removes the account's pages from the cache.
  const action = {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ action: "top_up", account, from: account }),
  };
  const { result } = await endpoint.during(
    () => false,
    () => fetch(`${operator.authors}/action`, action),
  );
  expect(await result.json()).toEqual({ step: "done" });
  return response.ok ? page : "";
}

/** The badge on a page. */
async function badge({ account }: Job, path: string) {
  const page = await visit(account, path);
  return page ? `${/<mark[^>]*>(.*?)</.exec(page)?.[1]}`.replace("active, health ", "") : "error";
}

const VIEWS = {
  status: ({ id }: Job) => printed("status", id),
  list: ({ account }: Job) => printed("list", "--check", "--account", account),
  listWorkflows: listed,
  "account page": (job: Job) => badge(job, `account/${job.account}`),
  "workflow page": (job: Job) => badge(job, `workflow/${job.id}`),
};

function expectedIn(view: string, { verdict, withoutScript = verdict }: Case) {
  if (!view.endsWith("page")) return view === "listWorkflows" ? withoutScript : verdict;
  return ["overdue", "refused"].includes(withoutScript) ? "active, but failing" : "active";
}

function watcher({ id }: Job) {
  const state = `${directory()}/state.json`;
  async function check() {
    const { code, stdout } = await command("watch", id, "--once", "--state", state);
    return { code, messages: stdout.replace(/^watching .*\n/, "") };
  }
  return { state, check };
}

/** All that each view says, also about a workflow that has ended. */
async function texts(job: Job) {
  const { id, account } = job;
  const words = async (...args: string[]) => (await command(...args)).stdout.replace(/\s+/g, " ");
  await endpoint.mine();
  return {
    status: await words("status", id),
    list: await words("list", "--all", "--account", account),
    watch: (await watcher(job).check()).messages,
    listWorkflows: stringifyJson(await actions.listWorkflows(bank, { network: devnet.network, account, all: true })),
    "account page": await visit(account, `account/${account}`),
    "workflow page": await visit(account, `workflow/${id}`),
  };
}

const asOwner = ({ key }: Job, ...args: string[]) =>
  workflow(".", ...args, "--network", devnet.file, "--key", key, "--yes");

/** Its code, `symbol()` and `decimals()`. */
const DESCRIBES_TOKEN = /eth_getCode|"0x95d89b41"|"0x313ce567"/;
const tried = new Set<string>();

/**
 * Most requests are the same for every workflow, apart from its id and account. A view fails those for the first workflow
 * that has them, or for all with ALL_FAILURES=1, which takes several times as long. Requests about the token's state always fail.
 */
const isNewTo = (view: string) => (key: string) => {
  // Only a call's selector stays, and a search's first topic.
  const kind = `${view} ${key.replace(/("data":"0x\w{8}|"topics":\[+"\w+)\w*|0x\w*/g, "$1")}`;
  const isNew = !tried.has(kind);
  tried.add(kind);
  return isNew || (mentionsToken(key) && !DESCRIBES_TOKEN.test(key)) || Boolean(process.env.ALL_FAILURES);
};

describe.each(Object.entries(CASES))("%s", (name, one) => {
  test.each(Object.entries(VIEWS))("%s keeps its verdict, or does not know", async (view, look) => {
    const expected = expectedIn(view, one);
    await endpoint.mine();
    const { usual, wrong, failed } = await endpoint.sweep(
      () => look(jobs[name]),
      (verdict) => [expected, "unknown", "error"].includes(verdict),
      isNewTo(view),
    );
    expect({ usual, wrong }).toEqual({ usual: expected, wrong: [] });
    if (!one.files) expect(failed).toBeGreaterThan(0);
  });

  test("the page counts it as running, and shows it in green, only if it is healthy", async () => {
    const { account } = jobs[name];
    const page = await visit(account, `account/${account}`);
    expect(page).toContain(`<h1>${one.alarm ? 0 : 1} of 1 workflows`);
    expect(page.includes('<mark class="good"')).toBe(!one.alarm);
  });

  test("watch announces no recovery, and no false alarm", async () => {
    await endpoint.mine();
    const { state, check } = watcher(jobs[name]);
    expect(await check()).toEqual({ code: one.alarm ? 1 : 0, messages: expect.stringMatching(one.alarm ?? /^$/) });
    const saved = readFileSync(state);
    const again = () => check().finally(() => writeFileSync(state, saved));
    const { wrong } = await endpoint.sweep(
      again,
      ({ code, messages }) => messages === "" && !(one.alarm && code === 0),
      isNewTo("watch"),
    );
    expect(wrong).toEqual([]);
  });
});

test.each([
  ["its token", mentionsToken, /cannot be checked/, /is well again/],
  ["the chain", () => true, /cannot read the chain/, /can read the chain again/],
])("watch reports once that it has lost sight of %s", async (_, fails, blind, recovery) => {
  await endpoint.mine();
  const { check } = watcher(jobs.healthy);
  for (const expected of [/^$/, /^$/, blind, /^$/]) {
    const { result } = await endpoint.during(fails, check);
    expect(result.messages).toMatch(expected);
    expect(result.code).not.toBe(0);
  }
  expect(await check()).toEqual({ code: 0, messages: expect.stringMatching(recovery) });
});

test("a workflow with a `count` is not told to set one", async () => {
  await endpoint.mine();
  const { stdout } = await command("status", jobs["overdue condition"].id);
  expect(stdout).toContain("it makes 1 call");
  expect(stdout).not.toMatch(/again\s+and\s+again/);
});

test("an overdue run advises `--operator` only without that flag", async () => {
  await endpoint.mine();
  const missed = async (...flags: string[]) =>
    JSON.parse((await command("status", jobs["overdue event"].id, "--json", ...flags)).stdout).missed;
  expect(await missed()).toContain("--operator");
  // This operator lacks its operator set.
  const explained = await missed("--operator", `${operator.authors}`);
  expect(explained).toMatch(/did not run: the operator is not ready.*\. Operators retry/);
  expect(explained).not.toContain("--operator");
});

test("every view names what a payroll lacks", async () => {
  for (const [view, text] of Object.entries(await texts(jobs["payroll without funds"])))
    expect.soft(text, view).toMatch(/list needs 3 \w+, and the account has only 1 /);
});

test("a payroll's open row is not blamed on its budget, and is still shown after revoking", async () => {
  const job = jobs["payroll with an open row"];
  const open = await texts(job);
  for (const [view, text] of Object.entries(open)) {
    expect.soft(text, view).toMatch(/open items need 1 \w+, and the account has only 0/);
    expect.soft(text, view).not.toMatch(/budget (does not|is used)/);
  }
  for (const view of ["status", "workflow page"] as const)
    expect.soft(open[view], view).toMatch(/2 executed, 1 open.*given up by \d{4}/);
  await asOwner(job, "revoke", "--account", job.account);
  for (const [view, text] of Object.entries(await texts(job))) expect.soft(text, view).toMatch(/\b1 open/);
});

test("no view promises a run of a paused or revoked workflow", async () => {
  const job = jobs.paidToday;
  const promise = /runs again|waits until|[Nn]ext:? +\d{4}|"next":\d/;
  expect((await texts(job))["workflow page"]).toMatch(promise);
  for (const args of [
    ["pause", job.id],
    ["revoke", "--account", job.account],
  ]) {
    await asOwner(job, ...args);
    for (const [view, text] of Object.entries(await texts(job))) expect.soft(text, view).not.toMatch(promise);
  }
});

test("a run that was missed during a pause is not overdue right after it", async () => {
  const job = jobs["overdue schedule"];
  for (const action of ["pause", "resume"]) await asOwner(job, action, job.id);
  await endpoint.mine();
  for (const [view, look] of Object.entries(VIEWS))
    expect(await look(job), view).toBe(expectedIn(view, { verdict: "owed", fields: {} }));
  expect(await watcher(job).check()).toEqual({ code: 0, messages: "" });
});

test("the page finds an account without workflows, by its owner and by its address", async () => {
  const { client, account } = await devnet.user("views without workflows");
  await endpoint.mine();
  for (const address of [client.account.address, account])
    expect(await visit(account, `account/${address}`)).toMatch(new RegExp(`${account}.*Top up.*Close account`, "is"));
});

test("a base fee above the cap is a refusal in every view", async () => {
  const { baseFeePerGas } = await bank.getBlock();
  await bank.setNextBlockBaseFeePerGas({ baseFeePerGas: 350n * 10n ** 9n });
  await endpoint.mine();
  await bank.setNextBlockBaseFeePerGas({ baseFeePerGas: baseFeePerGas ?? 0n });
  for (const [view, look] of Object.entries(VIEWS))
    expect(await look(jobs.healthy), view).toBe(expectedIn(view, { verdict: "refused", fields: {} }));
  expect((await watcher(jobs.healthy).check()).messages).toContain("for a unit of gas");
});

test("no view trusts a stalled chain", async () => {
  await endpoint.mine();
  const late = watcher(jobs["overdue event"]);
  expect((await late.check()).messages).toContain("did not run");
  await endpoint.stallAt(beforeEvent);
  for (const [view, look] of Object.entries(VIEWS)) expect(await look(jobs["overdue event"]), view).toBe("unknown");
  for (const expected of [/^$/, /^$/, /the chain has stalled/])
    expect(await late.check()).toEqual({ code: 1, messages: expect.stringMatching(expected) });
});
