// Claims rewards once enough have accumulated. Ported from a Gelato Web3 Function.
//
// args: chainId, vault, to, amount (decimal string, in the token's smallest unit)
import { defineWorkflow } from "@ditto/workflow";
import { encodeFunctionData, parseAbi } from "viem";

const abi = parseAbi([
  "function pending(address owner) view returns (uint256)",
  "function claim(address to)",
]);

interface Args {
  chainId: number;
  vault: `0x${string}`;
  to: `0x${string}`;
  amount: string;
}

export default defineWorkflow<Args>({
  async run(ctx) {
    const { chainId, vault, to, amount } = ctx.args;

    const pending = await ctx.chain(chainId).readContract({ address: vault, abi, functionName: "pending", args: [to] });
    if (pending < BigInt(amount)) {
      ctx.log(`only ${pending} so far`);
      return;
    }

    return [{ to: vault, data: encodeFunctionData({ abi, functionName: "claim", args: [to] }) }];
  },
});
