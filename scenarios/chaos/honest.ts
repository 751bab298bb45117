// Mints the amount of each event. Without events, the amount records the price that was read, and the slot.
import { defineWorkflow } from "@ditto/workflow";
import { type Address, encodeFunctionData, parseAbi } from "viem";

const abi = parseAbi(["function balanceOf(address) view returns (uint256)", "function mint(address, uint256)"]);

export default defineWorkflow<{ chainId: number; token: Address; source: Address; to: Address }>({
  async run(ctx) {
    const { chainId, token, source, to } = ctx.args;
    const mint = (amount: bigint) => ({
      to: token,
      data: encodeFunctionData({ abi, functionName: "mint", args: [to, amount] }),
    });
    if (ctx.events.length > 0) return ctx.events.map((event) => mint(BigInt(event.data)));
    const price = await ctx
      .chain(chainId)
      .readContract({ address: token, abi, functionName: "balanceOf", args: [source] });
    return [mint(((price as bigint) << 64n) | ctx.slot)];
  },
});
