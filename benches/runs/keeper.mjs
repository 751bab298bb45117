// The peer: a keeper bot on viem that does the devnet's two jobs, a token transfer and a vault's rebalancing.
//
// Like their scripts, it first reads a balance or a price. It then simulates the call, sends it, and checks the receipt.
// It leaves out the scripts' second call, which only counts runs, and needs neither a smart account nor a sandbox.

import { createTestClient, encodeFunctionData, getContractAddress, http, parseEther, publicActions, toHex, walletActions } from "viem";
import { generatePrivateKey, privateKeyToAccount } from "viem/accounts";
import { foundry } from "viem/chains";
import { Process } from "../watchers/processes.mjs";
import { ANVIL, artifact } from "../watchers/repository.mjs";

/** @typedef {{ address: `0x${string}`, abi: import("viem").Abi }} Contract */
/** @typedef {ReturnType<typeof connect>} Client */
/** @typedef {Record<"token" | "oracle" | "vault", Contract>} Contracts */

/** A usual limit of providers. */
const REQUESTS_PER_BATCH = 100;
/** Jobs that share a contract's storage can cost more in a block than alone. */
const SPARE_GAS = 50_000n;
const FLOOR = 100n;
/** Keeps the recipients clear of the precompiles. */
const FIRST_RECIPIENT = 0x10000;

/** @param {string} url */
function connect(url) {
  const account = privateKeyToAccount(generatePrivateKey());
  const transport = http(url, { batch: { batchSize: REQUESTS_PER_BATCH }, timeout: 120_000 });
  return createTestClient({ mode: "anvil", account, chain: foundry, transport }).extend(publicActions).extend(walletActions);
}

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
    return { to: token.address, data: encodeFunctionData({ abi: token.abi, functionName: "transfer", args: [recipient, 1n] }) };
  }
  const price = /** @type {bigint} */ (await client.readContract({ ...oracle, functionName: "latestAnswer" }));
  if (price >= FLOOR) throw new Error("the price is not below its floor");
  return { to: vault.address, data: encodeFunctionData({ abi: vault.abi, functionName: "rebalance", args: [2000n] }) };
}

/** Runs every job once. @param {Client} client @param {Contracts} contracts @param {number} jobs */
async function runSlot(client, contracts, jobs) {
  const { account } = client;
  const fees = await client.estimateFeesPerGas();
  const firstNonce = await client.getTransactionCount({ address: account.address });
  /** @param {number} job */
  async function prepare(job) {
    const call = await callOf(client, contracts, job);
    const gas = await client.estimateGas({ ...call, account: account.address, blockTag: "latest", prepare: false });
    return account.signTransaction({ ...call, ...fees, chainId: foundry.id, gas: gas + SPARE_GAS, nonce: firstNonce + job });
  }
  const signed = await Promise.all(Array.from({ length: jobs }, (_, job) => prepare(job)));
  await Promise.all(signed.map((serializedTransaction) => client.sendRawTransaction({ serializedTransaction })));
  await client.mine({ blocks: 1 });
  const receipts = await client.getBlockReceipts({ blockTag: "latest" });
  const succeeded = receipts.filter(({ status }) => status === "success").length;
  if (succeeded !== jobs) throw new Error(`${succeeded} of the bot's ${jobs} jobs succeeded`);
}

/** Milliseconds of processor time for each run, in the bot and in its node. @param {number} jobs @param {number} slots @param {string} log */
export async function measureKeeper(jobs, slots, log) {
  const anvil = new Process(ANVIL, ["--port=0", "--no-mining", "--gas-limit=1000000000", "--hardfork=prague"], log);
  const host = () => /Listening on (\S+)\n/.exec(anvil.output())?.[1];
  if (!(await anvil.until(60, () => host() !== undefined))) throw new Error("anvil did not start");
  const client = connect(`http://${host()}`);
  await client.setLoggingEnabled(false);
  await client.setBalance({ address: client.account.address, value: parseEther("1000000") });
  const token = await deploy(client, "DemoToken", "Demo", "DEMO");
  const oracle = await deploy(client, "DemoOracle", FLOOR - 1n);
  const vault = await deploy(client, "DemoVault");
  await client.writeContract({ ...token, functionName: "mint", args: [client.account.address, parseEther("1")] });
  await client.mine({ blocks: 1 });

  // The first slot warms up the JavaScript compiler.
  await runSlot(client, { token, oracle, vault }, jobs);
  const nodeBefore = anvil.cpuMs();
  const botBefore = process.cpuUsage();
  for (let slot = 0; slot < slots; slot++) await runSlot(client, { token, oracle, vault }, jobs);
  const { user, system } = process.cpuUsage(botBefore);
  const nodeMs = anvil.cpuMs() - nodeBefore;
  await anvil.stop();
  const runs = jobs * slots;
  return { bot: (user + system) / 1000 / runs, node: nodeMs / runs };
}
