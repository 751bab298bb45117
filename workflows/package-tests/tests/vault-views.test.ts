// Whichever request fails, `watch` keeps its alarms about a vault. The vault is on a copy of a chain, where no executor runs.
import { readFileSync, writeFileSync } from "node:fs";
import { parse } from "smol-toml";
import { type Address, encodeFunctionData, parseEther, parseGwei } from "viem";
import { expect, onTestFinished, test } from "vitest";
import { anvil, directory, outcome, root, serve } from "./support/commands";
import { connect, copyChain } from "./support/devnet";
import { failingEndpoint } from "./support/failures";

const DAY = 86_400;
const payee = `0x${"2".repeat(40)}` as const;

test("a vault's overdue run and its lack of tokens stay reported", async () => {
  const dir = directory();
  const flags = [
    "--keep",
    "--operators=1",
    "--workflows=1",
    "--vaults=1",
    "--slots=1",
    "--seed=vault-views",
    `--dir=${dir}`,
    `--anvil=${anvil}`,
  ];
  const live = await serve("ditto-devnet", flags, /--operator (http\S+)\n/);
  const chain = await copyChain(`${dir}/network.toml`).finally(live.stop);
  onTestFinished(chain.stop);
  const { wallet, tables } = await connect(chain.file);
  const owner = await wallet("vault");
  const endpoint = await failingEndpoint(tables.chains[31337].rpc[0]);
  onTestFinished(endpoint.stop);

  async function deploy(name: string, args: unknown[]) {
    const { abi, bytecode } = JSON.parse(readFileSync(`${root}/abi/${name}.json`, "utf8"));
    const hash = await owner.deployContract({ abi, bytecode: bytecode.object ?? bytecode, args });
    return { abi, address: (await owner.waitForTransactionReceipt({ hash })).contractAddress as Address };
  }
  const { executor } = parse(readFileSync(`${dir}/operator-0.toml`, "utf8")) as { executor: { entry_point: Address } };
  const token = await deploy("DemoToken", ["Dollar", "USD"]);
  const vault = await deploy("RecurringVault", [owner.account.address, executor.entry_point]);
  await owner.setBalance({ address: vault.address, value: parseEther("10") });
  await owner.writeContractSync({ ...token, functionName: "mint", args: [vault.address, 5n] });
  const now = Number((await owner.getBlock()).timestamp);
  const overdue = { target: payee, value: 1n, data: "0x", next: now };
  const unfunded = {
    target: token.address,
    value: 0n,
    data: encodeFunctionData({ ...token, functionName: "transfer", args: [payee, 5n] }),
    next: now + DAY,
  };
  for (const call of [overdue, unfunded]) {
    await owner.writeContractSync({
      ...vault,
      functionName: "schedule",
      args: [{ ...call, every: DAY, left: 3 }, 500_000n, parseGwei("100")],
    });
  }
  await endpoint.mine();

  const state = `${dir}/watched.json`;
  const check = () =>
    outcome(
      "watch",
      "--once",
      "--patience=10",
      "--state",
      state,
      "--account",
      vault.address,
      "--network",
      chain.file,
      "--node-url",
      endpoint.url,
    );
  expect((await check()).stdout).toMatch(/was missed.*runs out of money/s);
  const saved = readFileSync(state);
  const again = () => check().finally(() => writeFileSync(state, saved));
  const { wrong } = await endpoint.sweep(again, ({ code, stdout }) => code !== 0 && !/^workflow/m.test(stdout));
  expect(wrong).toEqual([]);
});
