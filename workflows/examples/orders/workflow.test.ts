import { runWorkflow } from "@ditto/workflow/testing";
import { decodeFunctionData, erc20Abi, parseAbi, toHex } from "viem";
import { expect, test } from "vitest";

const script = new URL("workflow.ts", import.meta.url);
const abi = parseAbi(["event Order(uint256 indexed id, address seller, uint256 amount)"]);
const [token, shop, seller] = [1, 2, 3].map((number) => toHex(number, { size: 20 }));
const order = (id: bigint, amount: bigint) => ({
  address: shop,
  abi,
  eventName: "Order",
  args: { id, seller, amount },
});

test("pays each order of a seller under the order's id", async () => {
  const { items } = await runWorkflow(script, { args: { token }, events: [order(41n, 500n), order(42n, 700n)] });
  expect(
    items.map(({ key, calls }) => [key, ...calls.map(({ data }) => decodeFunctionData({ abi: erc20Abi, data }).args)]),
  ).toEqual([
    ["41", [seller, 500n]],
    ["42", [seller, 700n]],
  ]);
});
