import { runWorkflow } from "@ditto/workflow/testing";
import { parseEther } from "viem";
import { expect, test } from "vitest";
import { dollars, market, swapOf, usdc, venue, weth } from "../tests/market";

const script = new URL("workflow.ts", import.meta.url);
const args = {
  ...venue,
  sell: weth,
  buy: usdc,
  amount: parseEther("1"),
  slippageBps: 200,
  trailBps: 1000,
  stepBps: 100,
};
const runAt = (price: number, state: unknown) =>
  runWorkflow(script, { args, state, ...market(price, parseEther("1")) });

test("follows the price up in steps of 1 %, and never down", async () => {
  let state: unknown;
  for (const [price, high] of [
    [3000, 3000],
    [3029, 3000],
    [3030, 3030],
    [2728, 3030],
  ]) {
    const run = await runAt(price, state);
    expect(run).toMatchObject({ calls: [], state: { high: dollars(high) } });
    state = run.state;
  }
});

test("sells 10 % below the high, and forgets it", async () => {
  const run = await runAt(2700, { high: dollars(3000) });
  expect(swapOf(run)).toMatchObject({ amountIn: parseEther("1"), amountOutMinimum: 2_646_000_000n });
  expect(run.state).toBeUndefined();
});

test("does not sell when the feed is broken", async () => {
  await expect(runAt(0, { high: dollars(3000) })).rejects.toThrow("no price");
});
