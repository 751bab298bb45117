// Measures what idle workflows cost an operator, and writes target/bench/watchers.json.
//
//   node benches/watchers/main.mjs --bin DIR [--scale 0.1] [--keep DIR] [LOAD…]

import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { measure } from "./measure.mjs";
import { Network } from "./network.mjs";
import { mineBlocks } from "./publications.mjs";
import { ROOT } from "./repository.mjs";

/** @typedef {import("./measure.mjs").Load} Load */

/** @type {Record<string, Load>} */
const LOADS = {
  none: { count: 0, kinds: [] },
  conditions: { count: 100_000, kinds: ["condition"] },
  "conditions-reloaded": { count: 100_000, kinds: ["condition"], reloads: true },
  "conditions-clock": { count: 100_000, kinds: ["clock", ...Array(4).fill("condition")] },
  events: { count: 100_000, kinds: ["event"] },
  "mixed-small": { count: 10_000, kinds: ["condition", "event", "script"], touched: 1000 },
  mixed: { count: 1_000_000, kinds: ["condition", "event", "script"], touched: 1000 },
  scripts: { count: 10_000, kinds: ["script"], distinct: true },
  "heavy-conditions": { count: 10_000, kinds: ["heavy"], hostile: true, touched: 0 },
  "unmetered-conditions": { count: 10_000, kinds: ["unmetered"], hostile: true, touched: 0 },
  "heavy-at-node": { count: 10_000, kinds: ["heavy"], hostile: true, atNode: true, touched: 0 },
  "heavy-scripts": { count: 10_000, kinds: ["script"], hostile: true, touched: 0 },
  // They watch one slot, so the default configuration uses no traces.
  burst: { count: 10_000, kinds: ["condition"], burst: true, reloads: true, touched: 0 },
};

const text = /** @type {const} */ ({ type: "string" });
const { values, positionals } = parseArgs({
  options: { bin: text, scale: text, keep: text },
  allowPositionals: true,
});
const binaries = values.bin;
const scale = Number(values.scale ?? 1);
if (!binaries || !(scale > 0 && scale <= 1) || positionals.some((name) => !(name in LOADS))) {
  console.error(`usage: --bin DIR [--scale 0.1] [--keep DIR] [${Object.keys(LOADS).join(" ")}]`);
  process.exit(2);
}
const directory = values.keep ?? mkdtempSync(join(tmpdir(), "ditto-watchers-"));
if (!values.keep) process.on("exit", () => rmSync(directory, { recursive: true, force: true, maxRetries: 5 }));
const chosen = Object.entries(LOADS).filter(([name]) => positionals.length === 0 || positionals.includes(name));

/** @param {Load} load */
function scaled(load) {
  return {
    ...load,
    count: Math.round((load.count * scale) / 100) * 100,
    touched: load.touched && Math.round(load.touched * scale),
  };
}

// All loads share one chain, which answers more slowly as its state grows. Every action must execute nevertheless.
const network = await Network.start(binaries, directory);
await mineBlocks(network, Math.max(...chosen.map(([, load]) => scaled(load).count)));
const results = new Map();
const rows = [];
for (const [name, fullLoad] of chosen) {
  const load = scaled(fullLoad);
  const result = await measure(network, binaries, load);
  console.log(name, load.count, JSON.stringify(result));
  results.set(name, result);
  if (load.count === 0) continue;
  // The cost of the load `none`, if it was measured, is not the watchers'.
  const none = results.get("none") ?? { ms: 0, bytes: 0 };
  const microseconds = (1000 * (result.ms - none.ms)) / load.count;
  const bytes = (result.bytes - none.bytes) / load.count;
  rows.push({ name: `watchers: ${name}, time`, value: microseconds, unit: "us per watcher and slot" });
  rows.push({ name: `watchers: ${name}, traffic`, value: bytes, unit: "B per watcher and slot" });
}
await network.stop();

mkdirSync(join(ROOT, "target/bench"), { recursive: true });
writeFileSync(join(ROOT, "target/bench/watchers.json"), JSON.stringify(rows));
const failed = [...results].filter(([, result]) => result.executed !== result.due || result.differences > 0);
for (const [name] of failed)
  console.error(`${name}: not every acting workflow executed once, or a recheck found a difference`);
process.exit(Number(failed.length > 0));
