// Pays one unit to each of some consecutive addresses, or the sellers of a shop's orders: predictions.py.
import { defineWorkflow } from "@ditto/workflow";
import { type Address, type Hex, encodeFunctionData, erc20Abi, parseAbi, parseEventLogs, toHex } from "viem";

interface Args {
  token: Address;
  first: Address;
  count: number;
  /** Bytes after each call's arguments. */
  padding: number;
  /** The index of the item that asks for more than all items together usually do, or -1. */
  oversized: number;
  form: "atomic" | "items" | "events";
}

const abi = parseAbi(["event Order(uint256 indexed id, address seller, uint256 amount)"]);

export default defineWorkflow<Args>({
  run(ctx) {
    const { token, first, count, padding, oversized, form } = ctx.args;
    const pay = (to: Address, amount = 1): { to: Address; data: Hex } => {
      const data = encodeFunctionData({ abi: erc20Abi, functionName: "transfer", args: [to, BigInt(amount)] });
      return { to: token, data: `${data}${"ab".repeat(padding)}` };
    };
    if (form === "events") return parseEventLogs({ abi, logs: ctx.events }).map(({ args }) => pay(args.seller));
    const recipients = Array.from({ length: count }, (_, index) => toHex(BigInt(first) + BigInt(index), { size: 20 }));
    if (form === "atomic") return recipients.map((to) => pay(to));
    return {
      items: recipients.map((to, index) => ({ key: to, calls: [pay(to, index === oversized ? count + 1 : 1)] })),
    };
  },
});
