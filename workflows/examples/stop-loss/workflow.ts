// Sells when the price falls below a stop. The manifest's trigger watches the price, so no script runs until then.
import { defineWorkflow } from "@ditto/workflow";
import { type SwapArgs, available, swap } from "../shared/uniswap";

export default defineWorkflow<SwapArgs>({
  async run(ctx) {
    const amount = await available(ctx);
    return amount > 0n ? swap(ctx, amount) : [];
  },
});
