// Exceeds another limit in every slot, while `source` has a balance.
import { defineWorkflow } from "@ditto/workflow";
import { type Address, encodeFunctionData, parseAbi, toHex } from "viem";

const abi = parseAbi(["function balanceOf(address) view returns (uint256)", "function transfer(address, uint256)"]);
const recurse = (depth: number): number => recurse(depth + 1) + 1;

export default defineWorkflow<{ chainId: number; token: Address; source: Address; to: Address }>({
  async run(ctx) {
    const { chainId, token, source, to } = ctx.args;
    const chain = ctx.chain(chainId);
    if (!(await chain.readContract({ address: token, abi, functionName: "balanceOf", args: [source] }))) return;
    const turn = ctx.slot % 6n;
    if (turn === 0n) for (;;) {}
    if (turn === 1n) for (const kept = []; ;) kept.push(new Uint8Array(1 << 20).fill(1));
    if (turn === 2n) recurse(0);
    if (turn === 3n) for (let holder = 1; ; holder++) await chain.getBalance(toHex(holder, { size: 20 }));
    if (turn === 4n) return [{ to: token, data: `0x${"ab".repeat(1 << 20)}` }];
    // The policy does not allow this call.
    return [{ to: token, data: encodeFunctionData({ abi, functionName: "transfer", args: [to, 1n] }) }];
  },
});
