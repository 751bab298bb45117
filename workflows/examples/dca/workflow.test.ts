import { runWorkflow, testAccount } from "@ditto/workflow/testing";
import { parseEther } from "viem";
import { expect, test } from "vitest";
import { market, swapOf, usdc, venue, weth } from "../tests/market";

const script = new URL("workflow.ts", import.meta.url);
const args = { ...venue, sell: usdc, buy: weth, amount: 100_000_000n, slippageBps: 50 };

test("buys for 100 USDC, at most 0.5 % worse than the feed's price", async () => {
  const swap = swapOf(await runWorkflow(script, { args, ...market(2000, 500_000_000n) }));
  expect(swap).toMatchObject({
    tokenOut: weth.token,
    recipient: testAccount,
    amountIn: 100_000_000n,
    amountOutMinimum: parseEther("0.04975"),
  });
});

test("waits for a deposit", async () => {
  await expect(runWorkflow(script, { args, ...market(2000, 99_999_999n) })).rejects.toThrow("waits for a deposit");
});

test("does not buy at a stale price", async () => {
  await expect(runWorkflow(script, { args, ...market(2000, 500_000_000n, 7200) })).rejects.toThrow("StalePrice");
});
