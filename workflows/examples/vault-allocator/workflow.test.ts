import { runWorkflow } from "@ditto/workflow/testing";
import { decodeFunctionData, erc20Abi, erc4626Abi, maxUint256, toHex } from "viem";
import { expect, test } from "vitest";
import { vaultAbi } from "./workflow";

const script = new URL("workflow.ts", import.meta.url);
const [vault, asset, first, second] = [1, 2, 3, 4].map((number) => toHex(number, { size: 20 }));
const args = {
  chainId: 1,
  vault,
  targets: [
    { market: first, bps: 6000 },
    { market: second, bps: 3000 },
  ],
  toleranceBps: 100,
};

/** The calls for a vault of 1,000 units, of which the markets hold these. `liquid` can be withdrawn from the second. */
async function callsAt(inFirst: bigint, inSecond: bigint, liquid = inSecond) {
  const position = (held: bigint, maxWithdraw: bigint) => ({
    balanceOf: held,
    convertToAssets: held,
    maxWithdraw,
    maxDeposit: maxUint256,
  });
  const contracts = [
    { address: vault, abi: erc4626Abi, returns: { asset, totalAssets: 1000n } },
    { address: asset, abi: erc20Abi, returns: { balanceOf: 1000n - inFirst - inSecond } },
    { address: first, abi: erc4626Abi, returns: position(inFirst, inFirst) },
    { address: second, abi: erc4626Abi, returns: position(inSecond, liquid) },
  ];
  const { calls } = await runWorkflow(script, { args, chains: { 1: { contracts } } });
  return calls
    .map(({ data }) => decodeFunctionData({ abi: vaultAbi, data }))
    .map((call) => [call.functionName, ...call.args]);
}

test("invests idle assets", async () => {
  expect(await callsAt(0n, 0n)).toEqual([
    ["allocate", first, 600n],
    ["allocate", second, 300n],
  ]);
});

test("moves only what a market can pay out", async () => {
  expect(await callsAt(100n, 900n, 200n)).toEqual([
    ["deallocate", second, 200n],
    ["allocate", first, 200n],
  ]);
});

test("leaves a small drift alone", async () => {
  expect(await callsAt(595n, 305n)).toEqual([]);
});
