// Sells when the price falls a given share below its high, which the workflow keeps as its state.
import { defineWorkflow } from "@ditto/workflow";
import { type Address, parseAbi } from "viem";
import { type SwapArgs, available, swap } from "../shared/uniswap";

interface Args extends SwapArgs {
  sell: { token: Address; feed: Address };
  /** The fall from the high at which it sells, in basis points. */
  trailBps: number;
  /** The smallest rise that is saved, because saving costs gas. */
  stepBps: number;
}

const feedAbi = parseAbi(["function latestRoundData() view returns (uint80, int256, uint256, uint256, uint80)"]);

export default defineWorkflow<Args, { high: bigint }>({
  async run(ctx) {
    const { chainId, sell, trailBps, stepBps } = ctx.args;
    const [, price] = await ctx
      .chain(chainId)
      .readContract({ address: sell.feed, abi: feedAbi, functionName: "latestRoundData" });
    if (price <= 0n) throw new Error(`the feed has no price: it says ${price}`);

    const high = ctx.state?.high ?? 0n;
    if (price * 10_000n >= high * BigInt(10_000 + stepBps)) return { state: { high: price } };
    if (price * 10_000n > high * BigInt(10_000 - trailBps)) return;

    const amount = await available(ctx);
    // The next position starts with a new high.
    return { calls: amount > 0n ? await swap(ctx, amount) : [], state: null };
  },
});
