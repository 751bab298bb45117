// A swap on Uniswap v3, whose minimum comes from Chainlink feeds: docs/workflows/policy.md.
import { type Call, type Context, type Side, minimumFromFeeds } from "@ditto/workflow";
import { type Address, encodeFunctionData, erc20Abi, parseAbi } from "viem";

export interface SwapArgs {
  chainId: number;
  router: Address;
  /** The pool's fee, in millionths. */
  fee: number;
  sell: Side;
  buy: Side;
  /** In the sold token's smallest unit. */
  amount: string;
  slippageBps: number;
}

export const routerAbi = parseAbi([
  "struct Swap { address tokenIn; address tokenOut; uint24 fee; address recipient; uint256 deadline; uint256 amountIn; uint256 amountOutMinimum; uint160 sqrtPriceLimitX96; }",
  "function exactInputSingle(Swap params) payable returns (uint256)",
]);

/** `amount`, or the account's balance if that is less. */
export async function available(ctx: Context<SwapArgs>): Promise<bigint> {
  const { chainId, sell, amount } = ctx.args;
  const balance = await ctx
    .chain(chainId)
    .readContract({ address: sell.token, abi: erc20Abi, functionName: "balanceOf", args: [ctx.account] });
  return balance < BigInt(amount) ? balance : BigInt(amount);
}

/** Approves exactly what the swap spends, so no allowance remains. */
export async function swap(ctx: Context<SwapArgs>, amountIn: bigint): Promise<Call[]> {
  const { chainId, router, fee, sell, buy, slippageBps } = ctx.args;
  const params = {
    tokenIn: sell.token,
    tokenOut: buy.token,
    fee,
    recipient: ctx.account,
    deadline: BigInt(ctx.timestamp / 1000 + 600),
    amountIn,
    amountOutMinimum: await minimumFromFeeds(ctx.chain(chainId), { amount: amountIn, sell, buy, slippageBps }),
    sqrtPriceLimitX96: 0n,
  };
  return [
    { to: sell.token, data: encodeFunctionData({ abi: erc20Abi, functionName: "approve", args: [router, amountIn] }) },
    { to: router, data: encodeFunctionData({ abi: routerAbi, functionName: "exactInputSingle", args: [params] }) },
  ];
}
