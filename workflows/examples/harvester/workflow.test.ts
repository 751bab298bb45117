import { Revert, runWorkflow, testAccount } from "@ditto/workflow/testing";
import { encodeFunctionData, erc20Abi, parseEther, toHex } from "viem";
import { expect, test } from "vitest";
import { strategyAbi } from "./workflow";

const script = new URL("workflow.ts", import.meta.url);
const [strategy, weth] = [1, 2].map((number) => toHex(number, { size: 20 }));

/** The account already has 5 WETH, which must not count as a reward. */
async function callsAt(reward: string | Revert, maxCost: string) {
  let balance = parseEther("5");
  const harvest = () => {
    if (reward instanceof Revert) throw reward;
    balance += parseEther(reward);
  };
  const contracts = [
    { address: strategy, abi: strategyAbi, returns: { harvest } },
    { address: weth, abi: erc20Abi, returns: { balanceOf: () => balance } },
  ];
  const args = { chainId: 1, strategy, weth, minProfit: "0.001" };
  return (await runWorkflow(script, { args, chains: { 1: { contracts, maxCost: parseEther(maxCost) } } })).calls;
}

test("harvests for the account when the reward covers the cost and the profit", async () => {
  const data = encodeFunctionData({ abi: strategyAbi, functionName: "harvest", args: [testAccount] });
  expect(await callsAt("0.011", "0.01")).toEqual([{ to: strategy, value: 0n, data }]);
});

test.each([
  ["0", "0.01"],
  ["0.0109", "0.01"],
  ["0.011", "0.5"],
])("waits at a reward of %s and a cost of %s", async (reward, maxCost) => {
  expect(await callsAt(reward, maxCost)).toEqual([]);
});

test("fails visibly if the harvest reverts", async () => {
  await expect(callsAt(new Revert("paused"), "0.01")).rejects.toMatchObject({ outcome: "threw" });
});
