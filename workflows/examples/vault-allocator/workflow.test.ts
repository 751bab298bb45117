import { runWorkflow } from "@ditto/workflow/testing";
import { decodeFunctionData, type Hex, maxUint256, toHex, zeroAddress } from "viem";
import { expect, test } from "vitest";
import { abi } from "./workflow";

const script = new URL("workflow.ts", import.meta.url);
const [vault, morpho] = [1, 2].map((number) => toHex(number, { size: 20 }));
const idOf = (index: number | bigint) => toHex(index, { size: 32 });

interface Market {
  bps?: number;
  /** The vault's assets, when it is the only lender. */
  held: bigint;
  borrowed?: bigint;
  cap?: bigint;
  /** What `accrueInterest` adds. */
  interest?: bigint;
}

/** The allocations, as pairs of a market's index and its assets. A market's `lltv` is its index. */
async function allocationsFor(markets: Market[]) {
  const accrued = new Set<number>();
  const sharesIn = (id: Hex) => markets[Number(id)].held * 1_000_000n;
  const ofVault = {
    MORPHO: morpho,
    withdrawQueueLength: BigInt(markets.length),
    withdrawQueue: idOf,
    config: (id: Hex) => [markets[Number(id)].cap ?? 10n ** 18n, true, 0n],
  };
  const addresses = { loanToken: zeroAddress, collateralToken: zeroAddress, oracle: zeroAddress, irm: zeroAddress };
  const ofMorpho = {
    idToMarketParams: (id: Hex) => ({ ...addresses, lltv: BigInt(id) }),
    accrueInterest: ({ lltv }: { lltv: bigint }) => {
      accrued.add(Number(lltv));
    },
    position: (id: Hex) => [sharesIn(id), 0n, 0n],
    market: (id: Hex) => {
      const { held, borrowed = 0n, interest = 0n } = markets[Number(id)];
      const added = accrued.has(Number(id)) ? interest : 0n;
      return [held + added, sharesIn(id), borrowed + added, 0n, 0n, 0n];
    },
  };
  const contracts = [
    { address: vault, abi, returns: ofVault },
    { address: morpho, abi, returns: ofMorpho },
  ];
  const targets = markets.flatMap(({ bps }, index) => (bps ? [{ market: idOf(index), bps }] : []));
  const args = { chainId: 1, vault, targets, toleranceBps: 100 };
  const { calls } = await runWorkflow(script, { args, chains: { 1: { contracts } } });
  return calls.flatMap(({ to, data }) => {
    const call = decodeFunctionData({ abi, data });
    if (to !== vault || call.functionName !== "reallocate") throw new Error(`a call of ${call.functionName} at ${to}`);
    return call.args[0].map(({ marketParams, assets }) => [Number(marketParams.lltv), assets]);
  });
}

test("withdraws first, and gives the rest to the last market", async () => {
  const markets = [
    { bps: 6000, held: 0n },
    { bps: 3000, held: 0n },
    { bps: 1000, held: 1_000_000n },
  ];
  expect(await allocationsFor(markets)).toEqual([
    [2, 100_000n],
    [0, 600_000n],
    [1, maxUint256],
  ]);
});

test("empties a market without a target, even if its assets do not divide evenly", async () => {
  expect(await allocationsFor([{ held: 1_000_001n }, { bps: 5000, held: 0n }, { bps: 5000, held: 0n }])).toEqual([
    [0, 0n],
    [1, 500_001n],
    [2, maxUint256],
  ]);
});

test("withdraws less than a market's liquidity", async () => {
  const markets = [
    { bps: 1000, held: 1_000_000n, borrowed: 800_000n },
    { bps: 6000, held: 0n },
    { bps: 3000, held: 0n },
  ];
  expect(await allocationsFor(markets)).toEqual([
    [0, 800_100n],
    [1, maxUint256],
  ]);
});

test("withdraws only what fits below the caps", async () => {
  const markets = [{ held: 500_000n }, { held: 500_000n }, { bps: 10_000, held: 0n, cap: 200_000n }];
  expect(await allocationsFor(markets)).toEqual([
    [0, 300_100n],
    [2, maxUint256],
  ]);
});

test("counts interest that Morpho has not recorded yet", async () => {
  const markets = [
    { bps: 5000, held: 500_000n, borrowed: 100_000n, interest: 100_001n },
    { bps: 5000, held: 500_000n },
  ];
  expect(await allocationsFor(markets)).toEqual([
    [0, 550_000n],
    [1, maxUint256],
  ]);
});

test("leaves a small drift and an empty vault alone", async () => {
  for (const amounts of [
    [505_000n, 495_000n],
    [0n, 0n],
  ])
    expect(await allocationsFor(amounts.map((held) => ({ bps: 5000, held })))).toEqual([]);
});

test("stays within a run's reads with the most markets that a vault can have", async () => {
  const others = Array.from({ length: 29 }, () => ({ held: 1_000n }));
  expect(await allocationsFor([{ bps: 10_000, held: 0n }, ...others])).toHaveLength(30);
});

test("refuses targets that do not cover the assets", async () => {
  await expect(allocationsFor([{ bps: 9000, held: 1_000_000n }])).rejects.toThrow("10,000 basis points");
});
