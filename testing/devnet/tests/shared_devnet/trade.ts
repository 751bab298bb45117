// Trades at the price of the block before the one that it sees. If contested, that passes the dry run and reverts in any later block.
import { defineWorkflow } from "@ditto/workflow";
import { encodeFunctionData, parseAbi, type Address } from "viem";

const abi = parseAbi(["function trade(uint256 quotedAt)"]);

interface Args { chainId: number; pool: Address }

export default defineWorkflow<Args>({
  async run(ctx) {
    const { chainId, pool } = ctx.args;
    const quotedAt = (await ctx.chain(chainId).getBlockNumber()) - 1n;
    return [{ to: pool, data: encodeFunctionData({ abi, functionName: "trade", args: [quotedAt] }) }];
  },
});
