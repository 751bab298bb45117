// Harvests a strategy that pays its caller in wrapped ether, but only if that reward exceeds the most that the run can cost.
import { defineWorkflow } from "@ditto/workflow";
import { type Address, encodeFunctionData, erc20Abi, formatEther, parseAbi, parseEther } from "viem";

interface Args {
  chainId: number;
  strategy: Address;
  weth: Address;
  /** In ether, such as "0.001". It also covers a reward that shrinks before the harvest executes. */
  minProfit: string;
}

export const strategyAbi = parseAbi(["function harvest(address callFeeRecipient)"]);

export default defineWorkflow<Args>({
  async run(ctx) {
    const { chainId, strategy, weth, minProfit } = ctx.args;
    const chain = ctx.chain(chainId);
    const data = encodeFunctionData({ abi: strategyAbi, functionName: "harvest", args: [ctx.account] });
    const harvest = { to: strategy, data };
    const balance = { to: weth, abi: erc20Abi, functionName: "balanceOf", args: [ctx.account] } as const;

    // A strategy's own estimate of the reward can be wrong, so measure what arrives.
    const { results } = await chain.simulateCalls({ calls: [balance, harvest, balance] });
    const [before, harvested, after] = results;
    if (before.error || harvested.error || after.error) throw before.error ?? harvested.error ?? after.error;
    const reward = after.result - before.result;

    const cost = await chain.estimateMaxCost({ calls: [harvest] });
    ctx.log(`earns ${formatEther(reward)} ether, and costs at most ${formatEther(cost)}`);
    if (reward < cost + parseEther(minProfit)) return;
    return [harvest];
  },
});
