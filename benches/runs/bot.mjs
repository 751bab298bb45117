// The peer: a keeper bot on viem. It needs neither a smart account nor a sandbox.
//
// For each job it makes the reads that the job needs, simulates the call, sends it as a plain transaction, and checks the receipt.

import { createTestClient, http, publicActions, walletActions } from "viem";
import { privateKeyToAccount } from "viem/accounts";
import { foundry } from "viem/chains";

/** @typedef {`0x${string}`} Hex */
/** @typedef {ReturnType<typeof connect>} Client */
/** @typedef {(job: number) => Promise<{ to: Hex, data: Hex }>} CallOf A job's call, once its condition is checked. */

/** A usual limit of providers. */
export const REQUESTS_PER_BATCH = 100;
/** Jobs that share a contract's storage can cost more in a block than alone. */
export const SPARE_GAS = 50_000n;

/** @param {string} url @param {Hex} key */
export function connect(url, key) {
  const account = privateKeyToAccount(key);
  const transport = http(url, { batch: { batchSize: REQUESTS_PER_BATCH }, timeout: 120_000 });
  return createTestClient({ mode: "anvil", account, chain: foundry, transport })
    .extend(publicActions)
    .extend(walletActions);
}

/** Runs every job once, on a chain that mines only on request. @param {Client} client @param {CallOf} callOf @param {number} jobs */
export async function runSlot(client, callOf, jobs) {
  const { account } = client;
  const fees = await client.estimateFeesPerGas();
  const firstNonce = await client.getTransactionCount({ address: account.address });
  /** @param {number} job */
  async function prepare(job) {
    const call = await callOf(job);
    const gas = await client.estimateGas({ ...call, account: account.address, blockTag: "latest", prepare: false });
    return account.signTransaction({
      ...call,
      ...fees,
      chainId: foundry.id,
      gas: gas + SPARE_GAS,
      nonce: firstNonce + job,
    });
  }
  const signed = await Promise.all(Array.from({ length: jobs }, (_, job) => prepare(job)));
  await Promise.all(signed.map((serializedTransaction) => client.sendRawTransaction({ serializedTransaction })));
  await client.mine({ blocks: 1 });
  const receipts = await client.getBlockReceipts({ blockTag: "latest" });
  const succeeded = receipts.filter(({ status }) => status === "success").length;
  if (succeeded !== jobs) throw new Error(`${succeeded} of the bot's ${jobs} jobs succeeded`);
}

/**
 * The bot's milliseconds of processor time for each run. Call `runSlot` first, to warm up the JavaScript compiler.
 * @param {Client} client @param {CallOf} callOf @param {number} jobs @param {number} slots
 */
export async function timePerRun(client, callOf, jobs, slots) {
  const before = process.cpuUsage();
  for (let slot = 0; slot < slots; slot++) await runSlot(client, callOf, jobs);
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1000 / (jobs * slots);
}
