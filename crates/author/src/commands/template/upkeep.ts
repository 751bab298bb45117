// Keeps an Automation-compatible contract going as it is: asks its `checkUpkeep`, and calls `performUpkeep` when it says so.
//
// args (in workflow.toml): chainId, upkeep, checkData (hex)
import { defineWorkflow } from "@ditto/workflow";
import { encodeFunctionData, parseAbi } from "viem";

const abi = parseAbi([
  "function checkUpkeep(bytes checkData) returns (bool upkeepNeeded, bytes performData)",
  "function performUpkeep(bytes performData)",
]);

interface Args {
  chainId: number;
  upkeep: `0x${string}`;
  checkData: `0x${string}`;
}

export default defineWorkflow<Args>({
  async run(ctx) {
    const { chainId, upkeep, checkData } = ctx.args;

    // Asked by nobody, as Chainlink's nodes ask: contracts with `cannotExecute` refuse everybody else.
    const [upkeepNeeded, performData] = await ctx
      .chain(chainId)
      .readContract({ address: upkeep, abi, functionName: "checkUpkeep", args: [checkData] });
    if (!upkeepNeeded) return; // nothing to do this time

    return [{ to: upkeep, data: encodeFunctionData({ abi, functionName: "performUpkeep", args: [performData] }) }];
  },
});
