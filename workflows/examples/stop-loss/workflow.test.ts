import { runWorkflow } from "@ditto/workflow/testing";
import { parseEther } from "viem";
import { expect, test } from "vitest";
import { market, swapOf, usdc, venue, weth } from "../tests/market";

const script = new URL("workflow.ts", import.meta.url);
const args = { ...venue, sell: weth, buy: usdc, amount: parseEther("1"), slippageBps: 200 };

test.each([
  ["5", "1", 2_352_000_000n],
  ["0.5", "0.5", 1_176_000_000n],
])("of %s WETH, sells %s", async (balance, sold, amountOutMinimum) => {
  const swap = swapOf(await runWorkflow(script, { args, ...market(2400, parseEther(balance)) }));
  expect(swap).toMatchObject({ tokenIn: weth.token, amountIn: parseEther(sold), amountOutMinimum });
});

test("does nothing without a balance", async () => {
  expect((await runWorkflow(script, { args, ...market(2400, 0n) })).calls).toEqual([]);
});
