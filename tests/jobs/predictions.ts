// Pays one unit to each of some consecutive addresses, or the sellers of a shop's orders: predictions.py.
import { defineWorkflow } from "@ditto/workflow";
import { type Address, type Hex, encodeFunctionData, erc20Abi, parseAbi, parseEventLogs, toHex } from "viem";

interface Args {
  token: Address;
  first: Address;
  count: number;
  /** Bytes after each call's arguments. */
  padding: number;
  form: "atomic" | "items" | "events";
}

const abi = parseAbi(["event Order(uint256 indexed id, address seller, uint256 amount)"]);

export default defineWorkflow<Args>({
  run(ctx) {
    const { token, first, count, padding, form } = ctx.args;
    const pay = (to: Address): { to: Address; data: Hex } => {
      const data = encodeFunctionData({ abi: erc20Abi, functionName: "transfer", args: [to, 1n] });
      return { to: token, data: `${data}${"ab".repeat(padding)}` };
    };
    if (form === "events") return parseEventLogs({ abi, logs: ctx.events }).map(({ args }) => pay(args.seller));
    const recipients = Array.from({ length: count }, (_, index) => toHex(BigInt(first) + BigInt(index), { size: 20 }));
    if (form === "atomic") return recipients.map(pay);
    return { items: recipients.map((to) => ({ key: to, calls: [pay(to)] })) };
  },
});
