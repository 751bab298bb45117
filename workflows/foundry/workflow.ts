// Calls `performUpkeep` whenever `checkUpkeep` asks for it.
import { defineWorkflow } from "@ditto/workflow";
import { type Address, encodeFunctionData, parseAbi } from "viem";

const abi = parseAbi([
  "function checkUpkeep(bytes checkData) view returns (bool upkeepNeeded, bytes performData)",
  "function performUpkeep(bytes performData)",
]);

export default defineWorkflow<{ chainId: number; stipend: Address }>({
  async run(ctx) {
    const { chainId, stipend } = ctx.args;
    const [needed, data] = await ctx
      .chain(chainId)
      .readContract({ address: stipend, abi, functionName: "checkUpkeep", args: ["0x"] });
    if (!needed) return;
    return [{ to: stipend, data: encodeFunctionData({ abi, functionName: "performUpkeep", args: [data] }) }];
  },
});
