// Sells a lot when the price is above a limit, as long as more than `keep` is held.
import { defineWorkflow } from "@ditto/workflow";
import { encodeFunctionData, parseAbi, type Address } from "viem";

const oracleAbi = parseAbi(["function latestAnswer() view returns (int256)"]);
const tokenAbi = parseAbi([
  "function balanceOf(address owner) view returns (uint256)",
  "function transfer(address to, uint256 amount) returns (bool)",
]);

interface Args { chainId: number; oracle: Address; limit: string; token: Address; market: Address; lot: string; keep: string }

export default defineWorkflow<Args>({
  async run(ctx) {
    const { chainId, oracle, limit, token, market, lot, keep } = ctx.args;
    const chain = ctx.chain(chainId);
    const price = await chain.readContract({ address: oracle, abi: oracleAbi, functionName: "latestAnswer" }) as bigint;
    if (price < BigInt(limit)) return;
    const held = await chain.readContract({ address: token, abi: tokenAbi, functionName: "balanceOf", args: [ctx.account] }) as bigint;
    if (held <= BigInt(keep)) return;
    return [{ to: token, data: encodeFunctionData({ abi: tokenAbi, functionName: "transfer", args: [market, BigInt(lot)] }) }];
  },
});
