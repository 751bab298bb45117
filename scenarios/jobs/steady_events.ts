// Pays one unit for each event, in one call.
import { defineWorkflow } from "@ditto/workflow";
import { type Address, encodeFunctionData, erc20Abi } from "viem";

export default defineWorkflow<{ token: Address; recipient: Address }>({
  run({ args, events }) {
    const transfer = [args.recipient, BigInt(events.length)] as const;
    return [{ to: args.token, data: encodeFunctionData({ abi: erc20Abi, functionName: "transfer", args: transfer }) }];
  },
});
