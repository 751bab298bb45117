// Charges each subscriber in an item of its own, so that one who cannot pay does not stop the others.
import { defineWorkflow } from "@ditto/workflow";
import { type Address, encodeFunctionData, erc20Abi, parseAbi } from "viem";

interface Args {
  chainId: number;
  token: Address;
  subscriptions: Address;
  treasury: Address;
  /** In the token's smallest unit. */
  fee: string;
}

const abi = parseAbi(["function subscribers() view returns (address[])"]);

export default defineWorkflow<Args>({
  async run(ctx) {
    const { chainId, token, subscriptions, treasury, fee } = ctx.args;
    const subscribers = await ctx
      .chain(chainId)
      .readContract({ address: subscriptions, abi, functionName: "subscribers" });
    const items = subscribers.map((subscriber) => {
      const data = encodeFunctionData({
        abi: erc20Abi,
        functionName: "transferFrom",
        args: [subscriber, treasury, BigInt(fee)],
      });
      // The list can change between two operations, so the key is the address and not the position.
      return { key: subscriber, calls: [{ to: token, data }] };
    });
    return { items };
  },
});
