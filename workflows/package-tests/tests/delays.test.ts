// Acting some time after an event: the example `timelock`, and the same script without its schedule.
import { readFileSync, symlinkSync } from "node:fs";
import { createRequire } from "node:module";
import { parse, stringify } from "smol-toml";
import { type Address, createTestClient, http, parseEther, publicActions, walletActions } from "viem";
import { privateKeyToAccount } from "viem/accounts";
import { foundry } from "viem/chains";
import { expect, onTestFinished, test } from "vitest";
import { anvil, directory, root, serve, workflow, workflowJson } from "./support/commands";
import { type Client, connect, keyOf } from "./support/devnet";

const DAY = 86_400;
const EXECUTED = 7;
const text = (path: string) => readFileSync(path, "utf8");
const input = {
  language: "Solidity",
  sources: { governor: { content: text("tests/support/Governor.sol") } },
  settings: { evmVersion: "prague", outputSelection: { "*": { "*": ["abi", "evm.bytecode.object"] } } },
};
const { abi, evm } = JSON.parse(createRequire(`${root}/`)("solc").compile(JSON.stringify(input))).contracts.governor
  .Governor;

async function deployGovernor(client: Client) {
  const receipt = await client.waitForTransactionReceipt({
    hash: await client.deployContract({ abi, bytecode: `0x${evm.bytecode.object}` }),
  });
  const address = receipt.contractAddress as Address;
  const read = (functionName: string, id: number) => client.readContract({ address, abi, functionName, args: [id] });
  return {
    address,
    read,
    async send(functionName: string, ...args: number[]) {
      await client.waitForTransactionReceipt({
        hash: await client.writeContract({ address, abi, functionName, args, gas: 200_000n }),
      });
    },
    /** The proposals from 1 to 5 that are executed. */
    async executed() {
      const ids = [1, 2, 3, 4, 5];
      const states = await Promise.all(ids.map((id) => read("state", id)));
      return ids.filter((_, index) => states[index] === EXECUTED);
    },
  };
}

/** The example on chain 31337, after `change` has edited its manifest. */
function project(governor: Address, change: (manifest: { triggers: object[] }) => object = (manifest) => manifest) {
  const toml = text("examples/timelock/workflow.toml")
    .replaceAll(`0x${"22".repeat(20)}`, governor)
    .replace(/(chain|chainId) = 1$/gm, "$1 = 31337");
  const dir = directory({
    "workflow.toml": stringify(change(parse(toml) as { triggers: object[] })),
    "workflow.ts": text("examples/timelock/workflow.ts"),
  });
  symlinkSync(`${root}/node_modules`, `${dir}/node_modules`);
  return dir;
}

test("each of several proposals executes after its seven days", async () => {
  const { found, stop } = await serve(anvil, ["--port=0"], /Listening on (\S+)\n/);
  onTestFinished(stop);
  const rpc = `http://${found}`;
  const account = privateKeyToAccount(keyOf("proposer"));
  const client = createTestClient({ mode: "anvil", account, chain: foundry, transport: http(rpc), pollingInterval: 50 })
    .extend(publicActions)
    .extend(walletActions);
  await client.setBalance({ address: account.address, value: parseEther("1") });
  const governor = await deployGovernor(client);
  const dir = project(governor.address);
  await workflow(dir, "test", "--rpc", rpc);

  // By day: what happens first, and the proposals that have executed an hour later.
  const days: [[string, ...number[]][], number[]][] = [
    [
      [
        ["queue", 1, 7 * DAY],
        ["queue", 2, 7 * DAY],
      ],
      [],
    ],
    [[], []],
    [[["queue", 3, 7 * DAY]], []],
    [[["queue", 4, 7 * DAY]], []],
    [[], []],
    [[["cancel", 3]], []],
    [[], []],
    [[], [1, 2]],
    [[["queue", 5, 7 * DAY]], [1, 2]],
    [[], [1, 2]],
    [[], [1, 2, 4]],
    [[], [1, 2, 4]],
    [[], [1, 2, 4]],
    [[], [1, 2, 4]],
    [[], [1, 2, 4]],
    [[], [1, 2, 4, 5]],
  ];
  for (const [day, [transactions, executed]] of days.entries()) {
    for (const transaction of transactions) await governor.send(...transaction);
    // A refusal would fail the command.
    for (const seconds of [3_600, 3_600]) {
      await client.increaseTime({ seconds });
      await workflow(dir, "test", "--rpc", rpc);
    }
    expect(await governor.executed(), `day ${day}`).toEqual(executed);
    await client.increaseTime({ seconds: DAY - 2 * 3_600 });
  }
});

test("a network executes the proposals after a short delay, but only with the schedule", async () => {
  const devnet = await connect();
  const { client, account, key } = await devnet.user("timelock");
  const [scheduled, unscheduled] = [await deployGovernor(client), await deployGovernor(client)];
  const publish = (dir: string) => workflowJson(dir, "publish", "--key", key, "--yes", "--beside");
  const common = { ...devnet.tables, account };
  await publish(
    project(scheduled.address, (manifest) => ({
      ...manifest,
      ...common,
      interval: 1,
      triggers: [{ every: 5 }, manifest.triggers[1]],
    })),
  );
  const waiting = project(unscheduled.address, (manifest) => ({
    ...manifest,
    ...common,
    name: "unscheduled",
    interval: 1,
    triggers: [manifest.triggers[1]],
  }));
  const { workflow: id } = await publish(waiting);

  await unscheduled.send("queue", 1, 20);
  await scheduled.send("queue", 1, 20);
  await scheduled.send("queue", 2, 45);
  await expect.poll(scheduled.executed, { timeout: 180_000, interval: 1_000 }).toEqual([1, 2]);

  expect(await unscheduled.executed()).toEqual([]);
  expect(await workflowJson(waiting, "status", `${id}`)).toMatchObject({
    assessment: { state: "waiting" },
    run: { outcome: "calls" },
  });
  expect(await workflow(waiting, "status", `${id}`)).toMatch(/waiting\s+events\s+need\s+a\s+later\s+event/);
  await unscheduled.send("queue", 2, 0);
  await expect.poll(unscheduled.executed, { timeout: 180_000, interval: 1_000 }).toEqual([1, 2]);
});
