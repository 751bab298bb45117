import { defineWorkflow } from "@ditto/workflow";
import { type Address, encodeFunctionData, erc20Abi } from "viem";

// Passes on the account's tokens beyond `keeps`. Without `keeps`, it pays one unit at every run.
export default defineWorkflow<{ chainId: number; token: Address; to: Address; keeps?: string }>({
  async run(ctx) {
    const { chainId, token, to, keeps } = ctx.args;
    const read = { address: token, abi: erc20Abi, functionName: "balanceOf", args: [ctx.account] } as const;
    const amount = keeps === undefined ? 1n : (await ctx.chain(chainId).readContract(read)) - BigInt(keeps);
    if (amount <= 0n) return [];
    return [{ to: token, data: encodeFunctionData({ abi: erc20Abi, functionName: "transfer", args: [to, amount] }) }];
  },
});
