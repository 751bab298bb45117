// Reads a balance and the clock in every slot, and acts from the time `at` on if the balance is zero.
import { defineWorkflow } from "@ditto/workflow";
import { encodeFunctionData, parseAbi } from "viem";

const abi = parseAbi(["function balanceOf(address) view returns (uint256)", "function record(uint256 occurrence)"]);

interface Args {
  chainId: number;
  token: `0x${string}`;
  holder: `0x${string}`;
  counter: `0x${string}`;
  at: number | null;
}

export default defineWorkflow<Args>({
  async run(ctx) {
    const { chainId, token, holder, counter, at } = ctx.args;
    const chain = ctx.chain(chainId);
    const tokens = await chain.readContract({ address: token, abi, functionName: "balanceOf", args: [holder] });
    if (Date.now() < (at ?? Infinity) || tokens !== 0n || (await chain.getBalance(holder)) !== 0n) return;
    return [{ to: counter, data: encodeFunctionData({ abi, functionName: "record", args: [ctx.occurrence] }) }];
  },
});
