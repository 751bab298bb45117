import { runWorkflow } from "@ditto/workflow/testing";
import { type Address, decodeFunctionData, erc20Abi, parseAbi, toHex } from "viem";
import { expect, test } from "vitest";

const script = new URL("workflow.ts", import.meta.url);
const abi = parseAbi(["function subscribers() view returns (address[])"]);
const [token, subscriptions, treasury, alice, bob, carol] = [1, 2, 3, 4, 5, 6].map((number) =>
  toHex(number, { size: 20 }),
);

function runWith(subscribers: Address[], handled: Address[] = []) {
  return runWorkflow(script, {
    args: { chainId: 1, token, subscriptions, treasury, fee: 10_000_000n },
    chains: { 1: { contracts: [{ address: subscriptions, abi, returns: { subscribers } }] } },
    handled,
  });
}

test("charges each subscriber in an item", async () => {
  const { items } = await runWith([alice, bob]);
  expect(
    items.map(({ key, calls }) => [key, ...calls.map(({ data }) => decodeFunctionData({ abi: erc20Abi, data }).args)]),
  ).toEqual([
    [alice, [alice, treasury, 10_000_000n]],
    [bob, [bob, treasury, 10_000_000n]],
  ]);
});

test("charges nobody twice if the list changes during the run", async () => {
  const { items } = await runWith([carol, bob, alice], [alice]);
  expect(items.map(({ key }) => key)).toEqual([carol, bob]);
});
