// The keeper bot on the jobs of scenarios/jobs/runs_bench.py. Prints its milliseconds of processor time for each run.
//
//   node benches/runs/examples.mjs PLAN.json

import { readFileSync } from "node:fs";
import { encodeFunctionData, erc20Abi, maxUint256, parseAbi } from "viem";
import { connect, runSlot, timePerRun } from "./bot.mjs";

/** @typedef {import("./bot.mjs").Hex} Hex */
/** @typedef {import("./bot.mjs").CallOf} CallOf */
/** @typedef {{ job: "steps", token: Hex, recipients: Hex[] }} Steps */
/** @typedef {{ job: "dca", router: Hex, feed: Hex, usdc: Hex, weth: Hex, fee: number, slippageBps: number }} Swap */
/** @type {{ url: string, keyFile: string, jobs: number, slots: number, amount: number } & (Steps | Swap)} */
const plan = JSON.parse(readFileSync(process.argv[2] ?? "", "utf8"));

const abi = parseAbi([
  "function latestRoundData() view returns (uint80, int256, uint256, uint256, uint80)",
  "struct Swap { address tokenIn; address tokenOut; uint24 fee; address recipient; uint256 deadline; uint256 amountIn; uint256 amountOutMinimum; uint160 sqrtPriceLimitX96; }",
  "function exactInputSingle(Swap params) payable returns (uint256)",
]);
/** From USDC's 6 decimals to WETH's 18, at a price with 8. */
const SCALE = 10n ** 20n;
const BPS = 10_000n;

const client = connect(plan.url, /** @type {Hex} */ (readFileSync(plan.keyFile, "utf8").trim()));
const amount = BigInt(plan.amount);

/** Declared steps read nothing. @param {Steps} steps @returns {CallOf} */
function transfers({ token, recipients }) {
  return async (job) => {
    const recipient = /** @type {Hex} */ (recipients[job]);
    return {
      to: token,
      data: encodeFunctionData({ abi: erc20Abi, functionName: "transfer", args: [recipient, amount] }),
    };
  };
}

/** Unlike the example's script, the bot knows the decimals and keeps an allowance. @param {Swap} swap @returns {Promise<CallOf>} */
async function swaps({ router, feed, usdc, weth, fee, slippageBps }) {
  const recipient = client.account.address;
  await client.writeContract({ address: usdc, abi: erc20Abi, functionName: "approve", args: [router, maxUint256] });
  await client.mine({ blocks: 1 });
  return async () => {
    const [balance, [, price]] = await Promise.all([
      client.readContract({ address: usdc, abi: erc20Abi, functionName: "balanceOf", args: [recipient] }),
      client.readContract({ address: feed, abi, functionName: "latestRoundData" }),
    ]);
    if (balance < amount) throw new Error("the bot has no tokens");
    const amountOutMinimum = (amount * SCALE * (BPS - BigInt(slippageBps))) / (price * BPS);
    const route = { tokenIn: usdc, tokenOut: weth, fee, recipient, sqrtPriceLimitX96: 0n };
    const params = { ...route, deadline: maxUint256, amountIn: amount, amountOutMinimum };
    return { to: router, data: encodeFunctionData({ abi, functionName: "exactInputSingle", args: [params] }) };
  };
}

const callOf = plan.job === "steps" ? transfers(plan) : await swaps(plan);
await runSlot(client, callOf, plan.jobs);
console.log(await timePerRun(client, callOf, plan.jobs, plan.slots));
