// Pays the orders since the last settlement. They wait for the schedule, so the script needs no dates and no state.
import { defineWorkflow } from "@ditto/workflow";
import { type Address, encodeFunctionData, erc20Abi, parseAbi, parseEventLogs } from "viem";

const abi = parseAbi(["event Order(uint256 indexed id, address seller, uint256 amount)"]);

export default defineWorkflow<{ token: Address }>({
  run(ctx) {
    const items = parseEventLogs({ abi, logs: ctx.events }).map(({ args }) => {
      const data = encodeFunctionData({ abi: erc20Abi, functionName: "transfer", args: [args.seller, args.amount] });
      return { key: args.id, calls: [{ to: ctx.args.token, data }] };
    });
    return { items };
  },
});
