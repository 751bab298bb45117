import { runWorkflow } from "@ditto/workflow/testing";
import { decodeFunctionData, erc20Abi, toHex } from "viem";
import { expect, test } from "vitest";

const script = new URL("workflow.ts", import.meta.url);
const [token, alice, bob] = [1, 2, 3].map((number) => toHex(number, { size: 20 }));

function runWith(balanceOf: bigint) {
  return runWorkflow(script, {
    args: {
      chainId: 1,
      token,
      salaries: [
        { to: alice, amount: "4200.50" },
        { to: bob, amount: "3800" },
      ],
    },
    chains: { 1: { contracts: [{ address: token, abi: erc20Abi, returns: { decimals: 6, balanceOf } }] } },
  });
}

test("pays everybody in the token's decimals", async () => {
  const { calls } = await runWith(8_000_500_000n);
  expect(calls.map(({ to, data }) => ({ to, ...decodeFunctionData({ abi: erc20Abi, data }) }))).toEqual([
    { to: token, functionName: "transfer", args: [alice, 4_200_500_000n] },
    { to: token, functionName: "transfer", args: [bob, 3_800_000_000n] },
  ]);
});

test("pays nobody if the funds are short", async () => {
  await expect(runWith(8_000_000_000n)).rejects.toThrow("waits for a deposit of 0.5");
});
