// Pays out deposits in their order. None is skipped: a payout that fails makes the later ones wait.
import { defineWorkflow } from "@ditto/workflow";
import { type Address, encodeFunctionData, erc20Abi, parseAbi, parseEventLogs } from "viem";

const abi = parseAbi(["event Deposited(address recipient, uint256 amount)"]);

export default defineWorkflow<{ token: Address }>({
  run(ctx) {
    return parseEventLogs({ abi, logs: ctx.events }).map(({ args }) => ({
      to: ctx.args.token,
      data: encodeFunctionData({ abi: erc20Abi, functionName: "transfer", args: [args.recipient, args.amount] }),
    }));
  },
});
