// The peer in a burst: a keeper bot on viem that polls a price, and then sends one plain transaction for each holder.
// Each batch of requests is sent as soon as it is signed.
//
//   node benches/runs/stop-losses.mjs PLAN.json
//
// It prints a line when it is watching, and runs until it is stopped. scenarios/jobs/burst_bench.py starts it.

import { readFileSync } from "node:fs";
import { setTimeout } from "node:timers/promises";
import { createClient, encodeFunctionData, erc20Abi, http, parseAbi, publicActions } from "viem";
import { privateKeyToAccount } from "viem/accounts";
import { foundry } from "viem/chains";
import { REQUESTS_PER_BATCH, SPARE_GAS } from "./bot.mjs";

/** @typedef {`0x${string}`} Hex */
/** @type {{ url: string, keyFile: string, feed: Hex, token: Hex, keeper: Hex, stop: number, holders: Hex[] }} */
const plan = JSON.parse(readFileSync(process.argv[2] ?? "", "utf8"));

/** As operators poll. */
const POLL_MS = 250;
/** Full blocks raise the base fee by an eighth each. */
const FEE_FACTOR = 4n;

const abi = parseAbi(["function latestAnswer() view returns (int256)", "function sell(address holder)"]);
const account = privateKeyToAccount(/** @type {Hex} */ (readFileSync(plan.keyFile, "utf8").trim()));
const transport = http(plan.url, { batch: { batchSize: REQUESTS_PER_BATCH }, timeout: 120_000 });
const client = createClient({ chain: foundry, transport }).extend(publicActions);
const firstNonce = await client.getTransactionCount({ address: account.address });

/** Checks a holder's balance, as the example's script does, and simulates its sale. @param {Hex} holder */
async function prepare(holder) {
  const balance = await client.readContract({
    address: plan.token,
    abi: erc20Abi,
    functionName: "balanceOf",
    args: [holder],
  });
  if (balance === 0n) throw new Error(`${holder} has nothing to sell`);
  const call = { to: plan.keeper, data: encodeFunctionData({ abi, functionName: "sell", args: [holder] }) };
  const gas = await client.estimateGas({ ...call, account: account.address, blockTag: "latest", prepare: false });
  return { ...call, gas: gas + SPARE_GAS };
}

console.log(JSON.stringify({ watching: plan.holders.length }));
while ((await client.readContract({ address: plan.feed, abi, functionName: "latestAnswer" })) >= BigInt(plan.stop)) {
  await setTimeout(POLL_MS);
}
const estimating = client.estimateFeesPerGas();
const sales = plan.holders.map(async (holder, index) => {
  const call = await prepare(holder);
  const { maxFeePerGas, maxPriorityFeePerGas } = await estimating;
  const fees = { maxFeePerGas: FEE_FACTOR * maxFeePerGas, maxPriorityFeePerGas };
  const serializedTransaction = await account.signTransaction({
    ...call,
    ...fees,
    chainId: foundry.id,
    nonce: firstNonce + index,
  });
  await client.sendRawTransaction({ serializedTransaction });
});
await Promise.all(sales);
for (;;) await setTimeout(POLL_MS);
