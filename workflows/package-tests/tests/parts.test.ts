// Rules of the actions that the comparison with the command line does not reach.
import { readFileSync } from "node:fs";
import { type Abi, createClient, custom, decodeFunctionData, encodeAbiParameters, encodeEventTopics, encodeFunctionResult, formatEther, toHex, zeroAddress, zeroHash } from "viem";
import { formatAbiItem, formatAbiParams } from "viem/utils";
import { expect, test } from "vitest";
import { entryPointAbi, moduleAbi, registryAbi } from "../node_modules/@ditto/workflow/actions/abi.js";
import { Cron } from "../node_modules/@ditto/workflow/actions/cron.js";
import { limitsOf } from "../node_modules/@ditto/workflow/actions/limits.js";
import { Snapshot } from "../node_modules/@ditto/workflow/actions/snapshot.js";
import { historyOf } from "../node_modules/@ditto/workflow/actions/status.js";
import { amount } from "../node_modules/@ditto/workflow/actions/values.js";
import { root } from "./support/commands";

test.each(Object.entries({ WorkflowRegistry: registryAbi, DittoValidatorModule: moduleAbi, EntryPoint: entryPointAbi }))("the ABI matches %s", (name, abi) => {
  const signatures = (items: Abi) => items.filter((item) => "name" in item).map((item) => `${formatAbiItem(item)} ${formatAbiParams(item.outputs)}`);
  expect(signatures(JSON.parse(readFileSync(`${root}/abi/${name}.json`, "utf8")).abi)).toEqual(expect.arrayContaining(signatures(abi)));
});

test.each([
  ["30 2 * * *@Europe/Berlin", "2025-03-30", ["01:00"]],
  ["30 2 * * *@Europe/Berlin", "2025-10-26", ["00:30"]],
  ["0 9 L * *@America/St_Johns", "2024-02-29", ["12:30"]],
  ["0 9 L * *@UTC", "2024-02-28", []],
  ["0 8-20/6 1 * 7", "2025-10-26", ["08:00", "14:00", "20:00"]],
])("%s fires on %s at %j UTC", (schedule, day, expected) => {
  const cron = new Cron(schedule);
  const minutes = Array.from({ length: 1440 }, (_, minute) => new Date(Date.parse(day) + minute * 60_000));
  expect(minutes.filter((time) => cron.fires(time.getTime() / 1000)).map((time) => time.toISOString().slice(11, 16))).toEqual(expected);
});

test("amounts are read exactly, or refused", () => {
  for (let wei = 1n; wei < 2n ** 256n; wei = wei * 7n + 3n) expect(amount("", `${formatEther(wei)} ether`)).toBe(wei);
  for (const text of ["", "-1", "1.5", "1e18", "1,5 ether", "0.0000000001 gwei", "1 constructor", 2n ** 256n, 1e18]) expect(() => amount("fee", text)).toThrow("`fee`");
});

test.each([
  ["+-+", { count: 2, last: 20, isSuspended: false }],
  ["++-----", { count: 2, last: 10, isSuspended: true }],
])("reverted runs do not count: %s", async (results, expected) => {
  const logs = [...results].map((result, sequence) => ({
    topics: encodeEventTopics({ abi: entryPointAbi, eventName: "UserOperationEvent", args: { hash: zeroHash, sender: zeroAddress, paymaster: zeroAddress } }),
    data: encodeAbiParameters(entryPointAbi[0].inputs.slice(3), [(1n << 64n) + BigInt(sequence), result === "+", 0n, 0n]),
  }));
  async function request({ method, params }) {
    if (method !== "eth_call") return method === "eth_getLogs" ? logs : { timestamp: toHex(0) };
    const { functionName, args } = decodeFunctionData({ abi: moduleAbi, data: params[0].data });
    if (functionName === "predecessor") return zeroHash;
    const [, word] = args;
    return encodeFunctionResult({ abi: moduleAbi, functionName: "spentWords", result: [word === 1n << 56n ? 2n ** BigInt(results.length) - 1n : 0n] });
  }
  const network = { registry: zeroAddress, validatorModule: zeroAddress, entryPoint: zeroAddress, genesisSeconds: 0, slotSeconds: 10 };
  const chain = new Snapshot(createClient({ transport: custom({ request }) }), network, { number: 9n, timestamp: 100n });
  expect(await historyOf(chain, { id: 1n, blockNumber: 1n, workflow: { account: zeroAddress }, options: {} }, [])).toEqual(expected);
});

test("a listed recipient gets only its own step's amount", () => {
  const [target, selector] = [toHex(2, { size: 20 }), "0xa9059cbb"];
  const payees = [7n, 9n];
  const bounds = [{ number: 0, isAddress: true, ranges: payees.map((payee) => ({ least: payee, most: payee })) }];
  const policy = { entries: [{ rule: { target, selector, maxValue: 0n }, bounds }], callGas: 1n, feePerGas: 1n };
  const steps = payees.map((payee) => ({ to: target, data: selector + toHex(payee, { size: 32 }).slice(2).repeat(2) }));
  const { rules } = limitsOf({ policy, steps, options: {}, chainId: 1 }, { rules: [], budgets: [] }, 200_000, []);
  const allowed = rules.filter((rule) => rule.target === target).map((rule) => [rule.recipients.map(BigInt), rule.arguments[0].most]);
  expect(allowed).toEqual(payees.map((payee) => [[payee], payee]));
});
