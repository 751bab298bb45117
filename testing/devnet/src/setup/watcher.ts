import { defineWorkflow } from "@ditto/workflow";
import { type Address, parseAbi } from "viem";

const abi = parseAbi(["function balanceOf(address) view returns (uint256)"]);

// Waits for a balance that the devnet never gives to its holder.
export default defineWorkflow<{ chainId: number; token: Address; holder: Address }>({
  async run(ctx) {
    const { chainId, token, holder } = ctx.args;
    const chain = ctx.chain(chainId);
    const balance = await chain.readContract({ address: token, abi, functionName: "balanceOf", args: [holder] });
    return balance < 2n ** 64n ? [] : [{ to: holder, value: 1n }];
  },
});
