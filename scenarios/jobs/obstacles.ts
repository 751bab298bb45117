import { defineWorkflow } from "@ditto/workflow";
import { type Address, encodeFunctionData, parseAbi } from "viem";

const abi = parseAbi([
  "function subscribers() view returns (address[])",
  "function renew(address member, uint256 fee)",
]);

export default defineWorkflow<{ chainId: number; club: Address; fee: string }>({
  async run(ctx) {
    const { chainId, club, fee } = ctx.args;
    const members = await ctx.chain(chainId).readContract({ address: club, abi, functionName: "subscribers" });
    const items = members.map((member) => {
      const data = encodeFunctionData({ abi, functionName: "renew", args: [member, BigInt(fee)] });
      return { key: member, calls: [{ to: club, data }] };
    });
    return { items };
  },
});
