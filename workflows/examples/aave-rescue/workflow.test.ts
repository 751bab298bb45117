import { runWorkflow } from "@ditto/workflow/testing";
import { decodeFunctionData, erc20Abi, parseEther, parseUnits, toHex } from "viem";
import { expect, test } from "vitest";
import { aaveAbi } from "./workflow";

const script = new URL("workflow.ts", import.meta.url);
const [pool, oracle, borrower, asset, debtToken] = [1, 2, 3, 4, 5].map((number) => toHex(number, { size: 20 }));
const usdc = (amount: string) => parseUnits(amount, 6);

/** The arguments of the calls, for a total debt of 15,000 dollars. */
async function callsAt(health: string, { balance = "50000", owed = "15000", most = "10000" } = {}) {
  const contracts = [
    {
      address: pool,
      abi: aaveAbi,
      returns: { getUserAccountData: [0n, parseUnits("15000", 8), 0n, 0n, 0n, parseEther(health)] },
    },
    { address: oracle, abi: aaveAbi, returns: { getAssetPrice: parseUnits("1", 8) } },
    { address: asset, abi: erc20Abi, returns: { decimals: 6, balanceOf: usdc(balance) } },
    { address: debtToken, abi: erc20Abi, returns: { balanceOf: usdc(owed) } },
  ];
  const args = { chainId: 1, pool, oracle, borrower, asset, debtToken, target: "1.5", maxAmount: usdc(most) };
  const { calls } = await runWorkflow(script, { args, chains: { 1: { contracts } } });
  return calls.map(({ data }) => decodeFunctionData({ abi: [...erc20Abi, ...aaveAbi], data }).args);
}

test.each([
  [{}, "4000.000001"],
  [{ balance: "700" }, "700"],
  [{ owed: "900" }, "900"],
  [{ most: "1000" }, "1000"],
])("at a health factor of 1.1 with %o, repays %s", async (limits, amount) => {
  expect(await callsAt("1.1", limits)).toEqual([
    [pool, usdc(amount)],
    [asset, usdc(amount), 2n, borrower],
  ]);
});

test("leaves a healthy loan alone", async () => {
  expect(await callsAt("1.5")).toEqual([]);
});

test("fails visibly without funds", async () => {
  await expect(callsAt("1.1", { balance: "0" })).rejects.toThrow("cannot repay");
});
