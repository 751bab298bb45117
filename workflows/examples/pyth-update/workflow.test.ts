import { runWorkflow } from "@ditto/workflow/testing";
import { encodeFunctionData } from "viem";
import { expect, test } from "vitest";
import { pythAbi } from "./workflow";

const script = new URL("workflow.ts", import.meta.url);
const pyth = "0x5555555555555555555555555555555555555555";
const time = 1_800_000_000;
const post = {
  to: pyth,
  value: 7n,
  data: encodeFunctionData({ abi: pythAbi, functionName: "updatePriceFeeds", args: [["0xabcd"]] }),
};

test.each([
  ["posts the first price", false, 10_000n, 60, [post]],
  ["posts a fall of 0.5 %", true, 9950n, 60, [post]],
  ["ignores a smaller move", true, 10_049n, 3599, []],
  ["posts after an hour", true, 10_000n, 3600, [post]],
  ["ignores an update that is not newer", true, 20_000n, 0, []],
])("%s", async (_, priceFeedExists, price, age, expected) => {
  const returns = {
    priceFeedExists,
    getPriceUnsafe: { price: 10_000n, conf: 1n, expo: -8, publishTime: time - age },
    getUpdateFee: 7n,
  };
  const { calls } = await runWorkflow(script, {
    args: { chainId: 1, pyth, deviationBps: 50, heartbeatSeconds: 3600 },
    time,
    feeds: { price: { price, update: "0xabcd" } },
    chains: { 1: { contracts: [{ address: pyth, abi: pythAbi, returns }] } },
  });
  expect(calls).toEqual(expected);
});
