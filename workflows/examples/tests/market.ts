// An invented market for the unit tests of the examples that swap.
import type { RunReport } from "@ditto/workflow/testing";
import { decodeFunctionData, erc20Abi, parseAbi } from "viem";
import { expect } from "vitest";
import { routerAbi } from "../shared/uniswap";

export const usdc = { token: "0xA0b86991c6218b36c1d19D4a2e9Eb0cE3606eB48" } as const;
export const weth = {
  token: "0xC02aaA39b223FE8D0A0e5C4F27eAD9083C756Cc2",
  feed: "0x5f4eC3Df9cbd43714FE2740f5E3616155c5b8419",
} as const;
export const venue = { chainId: 1, router: "0xE592427A0AEce92De3Edee1F18E0157C05861564", fee: 500 };
export const dollars = (whole: number) => BigInt(whole) * 10n ** 8n;

const time = 1_800_000_000;
const feedAbi = parseAbi([
  "function decimals() view returns (uint8)",
  "function latestRoundData() view returns (uint80, int256, uint256, uint256, uint80)",
]);

/** A scenario in which ether has this price, and the account has this balance of both tokens. */
export function market(price: number, balance: bigint, priceAge = 0) {
  const contracts = [
    { address: usdc.token, abi: erc20Abi, returns: { decimals: 6, balanceOf: balance } },
    { address: weth.token, abi: erc20Abi, returns: { decimals: 18, balanceOf: balance } },
    {
      address: weth.feed,
      abi: feedAbi,
      returns: { decimals: 8, latestRoundData: [1n, dollars(price), 0n, time - priceAge, 1n] },
    },
  ];
  return { time, chains: { 1: { contracts } } };
}

/** The swap of a run, which must approve exactly its amount. */
export function swapOf({ calls }: RunReport) {
  const [swap] = decodeFunctionData({ abi: routerAbi, data: calls[1].data }).args;
  expect(calls.map((call) => call.to)).toEqual([swap.tokenIn, venue.router]);
  expect(decodeFunctionData({ abi: erc20Abi, data: calls[0].data })).toEqual({
    functionName: "approve",
    args: [venue.router, swap.amountIn],
  });
  return swap;
}
