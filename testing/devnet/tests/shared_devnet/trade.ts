// Trades at a pool at the price of the block that it sees.
import { defineWorkflow } from "@ditto/workflow";
import { encodeFunctionData, parseAbi, type Address } from "viem";

const abi = parseAbi(["function trade(uint256 quotedAt)"]);

interface Args { chainId: number; pool: Address }

export default defineWorkflow<Args>({
  async run(ctx) {
    const { chainId, pool } = ctx.args;
    const quotedAt = await ctx.chain(chainId).getBlockNumber();
    return [{ to: pool, data: encodeFunctionData({ abi, functionName: "trade", args: [quotedAt] }) }];
  },
});
