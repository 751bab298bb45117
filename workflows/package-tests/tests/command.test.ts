// `ditto-workflow` from the tarball, with only Node in PATH.
import { readFileSync, writeFileSync } from "node:fs";
import { stringify } from "smol-toml";
import { parseEther } from "viem";
import { expect, test } from "vitest";
import { directory, exec, withOnlyNode, workflowJson } from "./support/commands";
import { connect, keyOf } from "./support/devnet";

const devnet = await connect();
const onlyNode = withOnlyNode();
const command = (cwd: string, ...args: string[]) => exec(cwd, "env", ...onlyNode, ...args);
const json = async (cwd: string, ...args: string[]) => JSON.parse(await command(cwd, ...args, "--json"));
const payee = `0x${"c0".repeat(20)}` as const;

function project(files: Record<string, string>, fields = {}) {
  const manifest = {
    name: "n",
    triggers: [{ every: 9 }],
    policy: { max_fee_per_gas: "100 gwei", allow: [{ target: payee }] },
    ...devnet.tables,
    ...fields,
  };
  return directory({ "workflow.toml": stringify(manifest), ...files });
}

test("an account and its workflow are created, changed and closed, with the JSON of ditto-operator", async () => {
  const client = await devnet.wallet("command");
  const home = directory({ key: `\uFEFF"${keyOf("command")}"\r\n`, other: keyOf("other") });
  const key = ["--key", `${home}/key`];
  const { rpc, contracts } = devnet.tables.chains[devnet.network.chainId];
  const save = [
    "network",
    "--node-url",
    rpc[0],
    "--contract-addr",
    contracts.attestation_center,
    "--save",
    "network.toml",
  ];
  await command(home, ...save);
  await expect(command(home, ...save)).rejects.toThrow("exists already");
  const { account } = await json(home, "account", "new", "--network", "network.toml", ...key);
  await client.setBalance({ address: account, value: parseEther("5") });
  expect(
    await command(home, "new", "top up", "--network", "network.toml", "--account", account, "--recipient", payee),
  ).toContain("ditto-workflow check");
  const dir = `${home}/top up`;
  writeFileSync(
    `${dir}/workflow.toml`,
    readFileSync(`${dir}/workflow.toml`, "utf8").replace('cron = "*/5 * * * *"', "every = 1"),
  );
  expect(await command(dir, "check")).toMatch(/outside the operators' sandbox.*can be published/s);
  expect(await command(dir, "run")).toMatch(/makes 1 call.*allows it.*memory/s);

  await expect(command(dir, "publish", ...key)).rejects.toThrow("`--yes`");
  await expect(json(dir, "publish", "--key", `${home}/other`)).rejects.toThrow(client.account.address);
  const fields = (report: object) => Object.keys(report).sort();
  expect(fields(await json(dir, "publish", "--dry-run"))).toEqual(
    fields(await workflowJson(dir, "publish", "--dry-run")),
  );
  await expect(json(dir, "publish", "--deposit", "0.1 ether", ...key)).rejects.toThrow("unexpected argument");
  const { workflow: id } = await json(dir, "publish", "--min-deposit", "0.1 ether", ...key);
  await expect
    .poll(() => client.getBalance({ address: payee }), { timeout: 100_000, interval: 500 })
    .toBeGreaterThan(0n);
  await workflowJson(dir, "publish", "--unsigned", "again.json");
  expect(JSON.parse(readFileSync(`${dir}/again.json`, "utf8")).transactions).toEqual([]);
  expect(await command(dir, "publish", "--min-deposit", "0.01 ether", "--yes", ...key)).toContain("nothing to do");
  expect(await command(dir, "list", "--account", account, "--all")).toContain("top up");
  expect(fields(await json(dir, "list"))).toEqual(fields(await workflowJson(dir, "list")));
  expect(await command(dir, "cancel", `${id}`, "--dry-run")).toContain("nothing was sent");
  for (const [change, state] of [
    ["pause", "paused"],
    ["resume", "active"],
    ["cancel", "cancelled"],
  ]) {
    await command(dir, change, `${id}`, "--yes", ...key);
    expect(await command(dir, "status", `${id}`)).toContain(state);
    expect(await json(dir, "status", `${id}`)).toMatchObject({ workflow: id, state });
  }
  expect((await json(dir, "revoke", ...key)).transaction).toMatch(/^0x/);
  const topUp = ["account", "top-up", "--amount", "1 gwei", ...key];
  expect((await json(dir, ...topUp)).transactions).toHaveLength(1);
  expect((await json(dir, ...topUp)).transactions).toEqual([]);
  expect((await json(dir, ...topUp, "--again")).transactions).toHaveLength(1);
  await expect(json(dir, "account", "top-up", "1 gwei", ...key)).rejects.toThrow("--amount");
  expect((await json(dir, "account", "close", ...key)).transactions).not.toEqual([]);
  expect(await client.getBalance({ address: account })).toBe(0n);
});

test("a run reads and returns what it does in the sandbox", async () => {
  const script = `import { defineWorkflow } from "@ditto/workflow";
    import { erc20Abi } from "viem";
    import { sum } from "lodash-es";
    export default defineWorkflow({ async run(ctx) {
      const chain = ctx.chain(31337);
      ctx.log(sum([1, 2]), Math.random(), Date.now(), ctx.state, ctx.feed("price"), await chain.getBlock(), await chain.getLogs({ address: "${payee}" }));
      ctx.log(await chain.readContract({ address: "${devnet.network.registry}", abi: erc20Abi, functionName: "decimals" }).catch(() => "reverted"));
      return [{ to: "${payee}" }];
    } });`;
  const { account, client } = await devnet.user("command run");
  const dir = project({ "workflow.ts": script }, { account, state: true, feeds: { price: { signer: payee } } });
  const flags = ["run", "--block", `${await client.getBlockNumber({ cacheTime: 0 })}`, "--feed", "price=7"];
  const { code_hash, logs, calls, policy, trial, cost } = await workflowJson(dir, ...flags);
  expect(await json(dir, ...flags)).toMatchObject({ code_hash, logs, calls, policy, trial, cost });
});

test("a payroll's file and the network's description are those of ditto-operator", async () => {
  const dir = project(
    { "staff.csv": `address;amount\r\n${payee};9,99\r\n` },
    { payments: { file: "staff.csv", token: devnet.network.registry, decimals: 6 } },
  );
  const code = ({ checks }) => checks.filter(({ what }) => ["code", "policy"].includes(what));
  expect(code(await json(dir, "check"))).toEqual(code(await workflowJson(dir, "check")));
  expect(JSON.parse(await command(".", "network", "--network", devnet.file))).toEqual(devnet.network);
});

test.each([
  ["\nexport default { run( };", "workflow.ts:2"],
  ['export default { run() {\n\nthrow new Error("mine"); } };', "workflow.ts:3"],
  ['import fs from "node:fs"; export default { run: () => fs };', "node:fs"],
  ['import { http } from "viem"; export default { run: () => http() };', "http"],
  ["export default { run: (ctx) => ctx.chain(5).getBlock() };", "chains.5"],
])("check fails for %j", async (script, message) => {
  await expect(command(project({ "workflow.ts": script }), "check")).rejects.toThrow(message);
});

test("errors name their cause, and show neither keys nor URLs", async () => {
  const dir = project({ "workflow.ts": "export default { run() {} };" });
  const printed = (...args: string[]) =>
    command(dir, ...args).catch(({ message }) => message.slice(message.indexOf("\n")));
  expect(await printed("check", "--set", "polcy.x=1")).toContain("`policy`");
  expect(await printed("new", dir)).toContain("is there already");
  const secret = keyOf("typed");
  const [url] = devnet.tables.chains[devnet.network.chainId].rpc;
  for (const args of [
    ["cancel", "1", "--key", secret],
    ["cancel", secret],
    ["run", "--rpc", `${url}/${secret.slice(0, 30)}`],
  ]) {
    const output = await printed(...args);
    expect(output).toContain("error");
    expect(output).not.toContain(secret.slice(2, 30));
  }
});
