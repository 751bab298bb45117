// Pays each order in an item of its own. `workflow status` names a skipped one by the order's id.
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
