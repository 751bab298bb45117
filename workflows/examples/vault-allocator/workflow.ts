// Keeps a vault's assets spread over ERC-4626 markets. One curator publishes it, and each vault follows with its own targets.
import { defineWorkflow } from "@ditto/workflow";
import { type Address, encodeFunctionData, erc20Abi, erc4626Abi, parseAbi } from "viem";

interface Args {
  chainId: number;
  vault: Address;
  /** Each market's share of the vault's assets, in basis points. The rest stays idle. */
  targets: { market: Address; bps: number }[];
  /** A market is left alone while it is this close to its target. */
  toleranceBps: number;
}

export const vaultAbi = parseAbi([
  "function allocate(address market, uint256 assets)",
  "function deallocate(address market, uint256 assets)",
  "error NotAllocator(address account)",
  "error InvalidMarket(address market)",
]);
const WHOLE = 10_000;

// biome-ignore lint/complexity/useMathMinMax: Math.min takes no bigint.
const least = (...amounts: bigint[]) => amounts.reduce((a, b) => (a < b ? a : b));

export default defineWorkflow<Args>({
  async run(ctx) {
    const { chainId, vault, targets, toleranceBps } = ctx.args;
    if (targets.reduce((sum, { bps }) => sum + bps, 0) > WHOLE)
      throw new Error("the targets exceed 10,000 basis points");
    const chain = ctx.chain(chainId);
    const [asset, total] = await chain.readContracts([
      { address: vault, abi: erc4626Abi, functionName: "asset" },
      { address: vault, abi: erc4626Abi, functionName: "totalAssets" },
    ]);
    const share = (bps: number) => (total * BigInt(bps)) / BigInt(WHOLE);
    const positions = await Promise.all(
      targets.map(async ({ market, bps }) => {
        const [shares, liquid, room] = await chain.readContracts([
          { address: market, abi: erc4626Abi, functionName: "balanceOf", args: [vault] },
          { address: market, abi: erc4626Abi, functionName: "maxWithdraw", args: [vault] },
          { address: market, abi: erc4626Abi, functionName: "maxDeposit", args: [vault] },
        ]);
        const held = await chain.readContract({
          address: market,
          abi: erc4626Abi,
          functionName: "convertToAssets",
          args: [shares],
        });
        return { market, excess: held - share(bps), liquid, room };
      }),
    );

    let idle = await chain.readContract({ address: asset, abi: erc20Abi, functionName: "balanceOf", args: [vault] });
    const calls = [];
    // Withdrawals come first, because they pay for the deposits.
    for (const { market, excess, liquid } of positions) {
      const assets = least(excess, liquid);
      if (assets <= share(toleranceBps)) continue;
      calls.push({
        to: vault,
        data: encodeFunctionData({ abi: vaultAbi, functionName: "deallocate", args: [market, assets] }),
      });
      idle += assets;
    }
    for (const { market, excess, room } of positions) {
      const assets = least(-excess, room, idle);
      if (assets <= share(toleranceBps)) continue;
      calls.push({
        to: vault,
        data: encodeFunctionData({ abi: vaultAbi, functionName: "allocate", args: [market, assets] }),
      });
      idle -= assets;
    }
    if (calls.length > 0) return calls;
  },
});
