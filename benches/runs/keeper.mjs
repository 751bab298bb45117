// The keeper bot on the devnet's two jobs, a token transfer and a vault's rebalancing.
//
// Like their scripts, it first reads a balance or a price. It leaves out their second call, which only counts runs.

import { encodeFunctionData, getContractAddress, parseEther, toHex } from "viem";
import { generatePrivateKey } from "viem/accounts";
import { Process } from "../watchers/processes.mjs";
import { ANVIL, artifact } from "../watchers/repository.mjs";
import { connect, runSlot, timePerRun } from "./bot.mjs";

/** @typedef {{ address: `0x${string}`, abi: import("viem").Abi }} Contract */
/** @typedef {import("./bot.mjs").Client} Client */
/** @typedef {Record<"token" | "oracle" | "vault", Contract>} Contracts */

const FLOOR = 100n;
/** Keeps the recipients clear of the precompiles. */
const FIRST_RECIPIENT = 0x10000;

/** @param {Client} client @param {string} name @param {unknown[]} args @returns {Promise<Contract>} */
async function deploy(client, name, ...args) {
  const { abi, bytecode } = artifact(name);
  const from = client.account.address;
  const nonce = await client.getTransactionCount({ address: from });
  await client.deployContract({ abi, bytecode, args });
  await client.mine({ blocks: 1 });
  return { abi, address: getContractAddress({ from, nonce: BigInt(nonce) }) };
}

/** A job's call, once its condition is checked. @param {Client} client @param {Contracts} contracts @param {number} job */
async function callOf(client, { token, oracle, vault }, job) {
  if (job % 2 === 0) {
    const balance = await client.readContract({ ...token, functionName: "balanceOf", args: [client.account.address] });
    if (balance === 0n) throw new Error("the bot has no tokens");
    const recipient = toHex(FIRST_RECIPIENT + job, { size: 20 });
    return {
      to: token.address,
      data: encodeFunctionData({ abi: token.abi, functionName: "transfer", args: [recipient, 1n] }),
    };
  }
  const price = /** @type {bigint} */ (await client.readContract({ ...oracle, functionName: "latestAnswer" }));
  if (price >= FLOOR) throw new Error("the price is not below its floor");
  return { to: vault.address, data: encodeFunctionData({ abi: vault.abi, functionName: "rebalance", args: [2000n] }) };
}

/** Milliseconds of processor time for each run, in the bot and in its node. @param {number} jobs @param {number} slots @param {string} log */
export async function measureKeeper(jobs, slots, log) {
  const anvil = new Process(ANVIL, ["--port=0", "--no-mining", "--gas-limit=1000000000", "--hardfork=prague"], log);
  const host = () => /Listening on (\S+)\n/.exec(anvil.output())?.[1];
  if (!(await anvil.until(60, () => host() !== undefined))) throw new Error("anvil did not start");
  const client = connect(`http://${host()}`, generatePrivateKey());
  await client.setLoggingEnabled(false);
  await client.setBalance({ address: client.account.address, value: parseEther("1000000") });
  const token = await deploy(client, "DemoToken", "Demo", "DEMO");
  const oracle = await deploy(client, "DemoOracle", FLOOR - 1n);
  const vault = await deploy(client, "DemoVault");
  await client.writeContract({ ...token, functionName: "mint", args: [client.account.address, parseEther("1")] });
  await client.mine({ blocks: 1 });

  const call = callOf.bind(null, client, { token, oracle, vault });
  await runSlot(client, call, jobs);
  const nodeBefore = anvil.cpuMs();
  const bot = await timePerRun(client, call, jobs, slots);
  const nodeMs = anvil.cpuMs() - nodeBefore;
  await anvil.stop();
  return { bot, node: nodeMs / (jobs * slots) };
}
