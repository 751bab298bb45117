// Dollar-cost averaging: buys for a fixed amount on a schedule.
import { defineWorkflow } from "@ditto/workflow";
import { type SwapArgs, available, swap } from "../shared/uniswap";

export default defineWorkflow<SwapArgs>({
  async run(ctx) {
    const amount = await available(ctx);
    // A run that throws is retried, so a deposit within `late_hours` still buys.
    if (amount < BigInt(ctx.args.amount))
      throw new Error(`waits for a deposit: the account has ${amount} of ${ctx.args.amount}`);
    return swap(ctx, amount);
  },
});
