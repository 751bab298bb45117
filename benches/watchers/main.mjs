// Measures what idle workflows cost an operator, and writes target/bench/watchers.json.
//
//   node benches/watchers/main.mjs --bin DIR [--released DIR] [--scale 0.1] [--keep DIR] [LOAD…]
//
// --released has the operator of eb6ccadc, which is measured with the 1,000 watchers that it can handle.

import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { measure } from "./measure.mjs";
import { Network } from "./network.mjs";
import { ROOT } from "./repository.mjs";

/** @typedef {import("./measure.mjs").Load} Load */

/** @type {Record<string, Load & { peer?: string }>} */
const LOADS = {
  none: { count: 0, kinds: [] },
  conditions: { count: 100_000, kinds: ["condition"], peer: "conditions" },
  "conditions-reloaded": { count: 100_000, kinds: ["condition"], reloads: true, peer: "conditions" },
  "conditions-clock": { count: 100_000, kinds: ["clock", ...Array(4).fill("condition")], peer: "conditions" },
  events: { count: 100_000, kinds: ["event"], peer: "events" },
  "mixed-small": { count: 10_000, kinds: ["condition", "event", "script"], touched: 1000 },
  mixed: { count: 1_000_000, kinds: ["condition", "event", "script"], touched: 1000 },
  scripts: { count: 10_000, kinds: ["script"], distinct: true, peer: "scripts" },
  "heavy-conditions": { count: 10_000, kinds: ["heavy"], hostile: true, touched: 0 },
  "unmetered-conditions": { count: 10_000, kinds: ["unmetered"], hostile: true, touched: 0 },
  "heavy-at-node": { count: 10_000, kinds: ["heavy"], hostile: true, atNode: true, touched: 0 },
  "heavy-scripts": { count: 10_000, kinds: ["script"], hostile: true, touched: 0 },
  // They watch one slot, so the default configuration uses no traces.
  burst: { count: 10_000, kinds: ["condition"], burst: true, reloads: true, touched: 0 },
};
const PEER_COUNT = 1000;

const text = /** @type {const} */ ({ type: "string" });
const { values, positionals } = parseArgs({
  options: { bin: text, released: text, scale: text, keep: text },
  allowPositionals: true,
});
const [binaries, scale] = [values.bin, Number(values.scale ?? 1)];
if (!binaries || !(scale > 0 && scale <= 1) || positionals.some((name) => !(name in LOADS))) {
  console.error(`usage: --bin DIR [--released DIR] [--scale 0.1] [--keep DIR] [${Object.keys(LOADS).join(" ")}]`);
  process.exit(2);
}
const directory = values.keep ?? mkdtempSync(join(tmpdir(), "ditto-watchers-"));
if (!values.keep) process.on("exit", () => rmSync(directory, { recursive: true, force: true, maxRetries: 5 }));
const chosen = Object.entries(LOADS).filter(([name]) => positionals.length === 0 || positionals.includes(name));

/**
 * Measures each load on a new network, because anvil answers more slowly as its state grows.
 * The cost of the load `none`, if it is among them, is subtracted from that per watcher.
 * @param {string} operator the directory of its binary
 * @param {[string, Load][]} loads
 * @param {boolean} released
 */
async function measureAll(operator, loads, released) {
  const flags = released ? ["--edition-3-from", "never"] : [];
  const results = new Map();
  for (const [name, load] of loads) {
    const network = await Network.start(
      binaries ?? "",
      join(directory, released ? "released" : "current", name),
      flags,
    );
    const result = await measure(network, operator, { ...load, released });
    await network.stop();
    console.log(released ? "eb6ccadc" : "current", name, load.count, JSON.stringify(result));
    const none = results.get("none") ?? { ms: 0, bytes: 0 };
    results.set(name, {
      ...result,
      us: (1000 * (result.ms - none.ms)) / load.count,
      B: (result.bytes - none.bytes) / load.count,
    });
  }
  return results;
}

const scaled = (/** @type {Load} */ load) => ({
  ...load,
  count: Math.round((load.count * scale) / 100) * 100,
  touched: load.touched && Math.round(load.touched * scale),
});
const ours = await measureAll(
  binaries,
  chosen.map(([name, load]) => [name, scaled(load)]),
  false,
);
const peers = Object.entries(LOADS).filter(
  ([name]) => name === "none" || chosen.some(([, load]) => load.peer === name),
);
const theirs = values.released
  ? await measureAll(
      values.released,
      peers.map(([name, { count, kinds }]) => [name, { count: Math.min(count, PEER_COUNT), kinds }]),
      true,
    )
  : new Map();

const rows = chosen
  .filter(([, load]) => load.count > 0)
  .flatMap(([name, load]) =>
    ["us", "B"].map((unit) => {
      const [value, peer] = [ours.get(name)[unit], theirs.get(load.peer)?.[unit]];
      const beside = peer ? { peer: "eb6ccadc", peer_value: peer, ratio: peer / value } : {};
      return {
        name: `watchers: ${name}, ${unit === "us" ? "time" : "traffic"}`,
        value,
        unit: `${unit} per watcher and slot`,
        ...beside,
      };
    }),
  );
mkdirSync(join(ROOT, "target/bench"), { recursive: true });
writeFileSync(join(ROOT, "target/bench/watchers.json"), JSON.stringify(rows));
const failed = [...ours].filter(([, result]) => result.executed !== result.due || result.differences > 0);
for (const [name] of failed)
  console.error(`${name}: not every acting workflow executed once, or a recheck found a difference`);
process.exit(Number(failed.length > 0));
