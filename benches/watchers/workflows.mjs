// The benchmark's workflows. Each watches one key, and acts when its value reaches `BOUND`.

import { id as hashOf, toUtf8Bytes } from "ethers";
import { CHAIN, coder, registryAbi, SESSION, WATCHED, watchedAbi } from "./network.mjs";

/**
 * @typedef {keyof typeof TRIGGERS} Kind
 * @typedef {{ kind: Kind, key: number, account: string, code: string }} Watcher `code` is a hash
 */

export const BOUND = 10 ** 12;
/** Placeholders in a kind's publication. Encoding each of a million would take minutes. */
const [KEY, DIGITS, ACCOUNT, CODE] = ["a1".repeat(32), "#".repeat(12), "b2".repeat(20), "c3".repeat(32)];

/** @param {number} number */
export const word = (number) => number.toString(16).padStart(64, "0");

/** @param {number} variant makes the code distinct */
export const script = (variant) => `import { defineWorkflow } from "@ditto/workflow";
import { encodeFunctionData, parseAbi } from "viem";
const abi = parseAbi(["function value(uint256) view returns (uint256)", "function act(uint256 key, uint256 slot)"]);
export default defineWorkflow({
  async run(ctx) {
    const [address, key] = ["${WATCHED}", BigInt(ctx.args.key)];
    const value = await ctx.chain(${CHAIN}).readContract({ address, abi, functionName: "value", args: [key] });
    if (value < ${BOUND - variant}n) return;
    return [{ to: address, data: encodeFunctionData({ abi, functionName: "act", args: [key, BigInt(ctx.slot)] }) }];
  },
});
`;

/** Computes for some 70 ms, and reads the clock so that it cannot sleep. */
export const HEAVY_SCRIPT = `import { defineWorkflow } from "@ditto/workflow";
export default defineWorkflow({ async run() { let sum = Date.now() % 7; for (let i = 0; i < 2e6; i++) sum ^= i; } });
`;

/** @param {string} name */
function atLeastBound(name) {
  const condition = [CHAIN, WATCHED, watchedAbi.encodeFunctionData(name, [`0x${KEY}`]), 0, 0, 3, [`0x${word(BOUND)}`]];
  return [3, coder.encode(["(uint64,address,bytes,uint8,uint8,uint8,bytes[])"], [condition])];
}

const ONCE = [4, `0x${word(1)}${word(0)}`];
const changed = [CHAIN, WATCHED, hashOf("Changed(uint256)"), [[`0x${KEY}`]]];
const TRIGGERS = {
  condition: [atLeastBound("value"), ONCE],
  clock: [atLeastBound("accrued"), ONCE],
  heavy: [atLeastBound("heavy"), ONCE],
  unmetered: [atLeastBound("unmetered"), ONCE],
  event: [[2, coder.encode(["(uint64,address,bytes32,bytes32[][])"], [changed])]],
  script: [[0, `0x${word(1)}${word(0)}`], ONCE],
};

const published = Object.fromEntries(
  Object.entries(TRIGGERS).map(([kind, triggers]) => {
    const workflow = [`0x${ACCOUNT}`, `0x${CODE}`, SESSION, triggers, toUtf8Bytes(`{"key":"${DIGITS}"}`), 0, 0];
    return [kind, registryAbi.encodeEventLog("WorkflowPublished", [0, workflow[0], workflow[1], workflow]).data];
  }),
);
export const PUBLISHED = registryAbi.getEvent("WorkflowPublished")?.topicHash ?? "";

/** @param {string} text */
const hex = (text) => Buffer.from(text).toString("hex");

/**
 * The topics and data of a watcher's publication.
 * @param {number} id
 * @param {Watcher} watcher
 */
export function publication(id, { kind, key, account, code }) {
  const data = published[kind]
    ?.replace(hex(DIGITS), hex(String(key).padStart(DIGITS.length, "0")))
    .replace(KEY, word(key))
    .replace(CODE, code.slice(2))
    .replace(ACCOUNT, account.slice(2));
  return { topics: [PUBLISHED, `0x${word(id)}`, `0x${account.slice(2).padStart(64, "0")}`, code], data };
}
