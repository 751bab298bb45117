// Pays the waiting orders. The manifest's trigger watches the price, so no script runs until it is good.
import { defineWorkflow } from "@ditto/workflow";
import { type Address, encodeFunctionData, erc20Abi, parseAbi, parseEventLogs } from "viem";

const abi = parseAbi(["event Order(uint256 indexed id, address seller, uint256 amount)"]);

export default defineWorkflow<{ token: Address }>({
  run(ctx) {
    return parseEventLogs({ abi, logs: ctx.events }).map(({ args }) => ({
      to: ctx.args.token,
      data: encodeFunctionData({ abi: erc20Abi, functionName: "transfer", args: [args.seller, args.amount] }),
    }));
  },
});
