// Keeps a MetaMorpho vault's assets spread over its markets. One curator publishes it, and each vault follows with its own targets.
import { type Chain, defineWorkflow } from "@ditto/workflow";
import { type Address, encodeFunctionData, type Hex, maxUint256, parseAbi } from "viem";

interface Args {
  chainId: number;
  vault: Address;
  /** Each market's id, and its share of the assets in basis points. The vault's other markets are emptied. */
  targets: { market: Hex; bps: number }[];
  /** Nothing happens until more than this share of the assets can move. */
  toleranceBps: number;
}

export const abi = parseAbi([
  "struct MarketParams { address loanToken; address collateralToken; address oracle; address irm; uint256 lltv; }",
  "function MORPHO() view returns (address)",
  "function withdrawQueueLength() view returns (uint256)",
  "function withdrawQueue(uint256 index) view returns (bytes32)",
  "function config(bytes32 id) view returns (uint184 cap, bool enabled, uint64 removableAt)",
  "function reallocate((MarketParams marketParams, uint256 assets)[] allocations)",
  "function idToMarketParams(bytes32 id) view returns (MarketParams)",
  "function accrueInterest(MarketParams marketParams)",
  "function market(bytes32 id) view returns (uint128, uint128, uint128, uint128, uint128, uint128)",
  "function position(bytes32 id, address user) view returns (uint256, uint128, uint128)",
]);

const least = (a: bigint, b: bigint) => (a < b ? a : b);
const sum = (amounts: bigint[]) => amounts.reduce((a, b) => a + b, 0n);

async function readMarkets(chain: Chain, vault: Address) {
  const [morpho, count] = await chain.readContracts([
    { address: vault, abi, functionName: "MORPHO" },
    { address: vault, abi, functionName: "withdrawQueueLength" },
  ]);
  const queue = { address: vault, abi, functionName: "withdrawQueue" } as const;
  const contracts = Array.from({ length: Number(count) }, (_, index) => ({ ...queue, args: [BigInt(index)] as const }));
  const markets = (await chain.multicall({ contracts, allowFailure: false })).map(async (id) => {
    const params = await chain.readContract({ address: morpho, abi, functionName: "idToMarketParams", args: [id] });
    // Morpho's views omit the interest since the market's last use. The later calls see what the first one adds.
    const [, [supplied, allShares, borrowed], [shares], [cap]] = await chain.multicall({
      allowFailure: false,
      contracts: [
        { address: morpho, abi, functionName: "accrueInterest", args: [params] },
        { address: morpho, abi, functionName: "market", args: [id] },
        { address: morpho, abi, functionName: "position", args: [id, vault] },
        { address: vault, abi, functionName: "config", args: [id] },
      ],
    });
    // Every market has one virtual asset and a million virtual shares.
    const held = (shares * (supplied + 1n)) / (allShares + 1_000_000n);
    return { id, params, held, cap, supplied, borrowed };
  });
  return Promise.all(markets);
}

export default defineWorkflow<Args>({
  async run(ctx) {
    const { chainId, vault, targets, toleranceBps } = ctx.args;
    const markets = await readMarkets(ctx.chain(chainId), vault);
    const bpsOf = (id: Hex) => BigInt(targets.find(({ market }) => market.toLowerCase() === id)?.bps ?? 0);
    if (sum(markets.map(({ id }) => bpsOf(id))) !== 10_000n)
      throw new Error("the targets of the vault's enabled markets must add up to 10,000 basis points");

    const total = sum(markets.map(({ held }) => held));
    // Rounded up, so that the targets have room for all that an emptied market holds.
    const share = (bps: bigint) => (total * bps + 9_999n) / 10_000n;
    // Interest accrues until the call executes, so stay this far from a cap, and from the end of a market's liquidity.
    const margin = share(1n);
    const gaps = markets.map(({ id, params, held, cap, supplied, borrowed }) => {
      const target = share(bpsOf(id));
      const liquid = borrowed > 0n ? supplied - borrowed - margin : supplied;
      return { params, held, surplus: least(held - target, liquid), room: least(target, cap - margin) - held };
    });
    const sources = gaps.filter(({ surplus }) => surplus > margin);
    const sinks = gaps.filter(({ room }) => room > margin);
    const moved = least(sum(sources.map(({ surplus }) => surplus)), sum(sinks.map(({ room }) => room)));
    if (moved <= share(BigInt(toleranceBps))) return;

    // An allocation names what the vault holds afterwards. Withdrawals come first, because they pay for the supplies.
    const allocations = [];
    let [toWithdraw, toSupply] = [moved, moved];
    for (const { params, held, surplus } of sources) {
      if (toWithdraw > 0n) allocations.push({ marketParams: params, assets: held - least(surplus, toWithdraw) });
      toWithdraw -= surplus;
    }
    for (const { params, held, room } of sinks) {
      // The vault must supply exactly what it withdrew, so the last market takes the rest.
      if (toSupply > 0n) allocations.push({ marketParams: params, assets: room < toSupply ? held + room : maxUint256 });
      toSupply -= room;
    }
    return [{ to: vault, data: encodeFunctionData({ abi, functionName: "reallocate", args: [allocations] }) }];
  },
});
