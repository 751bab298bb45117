// Measures the processor time of an executed script, beside a keeper bot. Writes target/bench/runs.json.
//
//   node benches/runs/main.mjs --bin DIR [--workflows 1000] [--rounds 3]

import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { Process } from "../watchers/processes.mjs";
import { measureKeeper } from "./keeper.mjs";

const RESULTS = new URL("../../target/bench", import.meta.url).pathname;
const SLOTS = 15;
/** The bot has no cache that further slots would fill. */
const KEEPER_SLOTS = 3;
/** Two cores finish a slot's runs in this time, with the chain beside them. */
const SLOT_SECONDS = 3;

const { values } = parseArgs({
  options: {
    bin: { type: "string" },
    workflows: { type: "string", default: "1000" },
    rounds: { type: "string", default: "3" },
  },
});
const workflows = Number(values.workflows);
const rounds = Number(values.rounds);
if (!values.bin || ![workflows, rounds].every((count) => Number.isInteger(count) && count > 0)) {
  console.error("usage: --bin DIR [--workflows 1000] [--rounds 3]");
  process.exit(2);
}
const devnetProgram = join(values.bin, "ditto-devnet");
const directory = mkdtempSync(join(tmpdir(), "ditto-runs-"));

/** Milliseconds of processor time for each executed run, by process. @param {string} binaries */
async function measureNetwork(binaries) {
  const report = join(directory, "report.json");
  const size = ["--operators=1", `--workflows=${workflows}`, "--watchers=0", "--block-gas=400000000"];
  const timing = [`--slots=${SLOTS}`, `--slot-seconds=${SLOT_SECONDS}`, "--ready-seconds=300"];
  // The nodes' default. The devnet's own also logs every task.
  const log = "--log=info";
  const args = [...size, ...timing, log, `--bin-dir=${binaries}`, `--seed=${process.pid}`, `--report=${report}`];
  const devnet = new Process(devnetProgram, args, join(directory, "devnet.log"));
  await devnet.ended;
  if (devnet.child.exitCode !== 0) throw new Error(`the devnet of ${binaries} failed:\n${devnet.output()}`);
  const { time, executed } = JSON.parse(readFileSync(report, "utf8"));
  /** @param {string} name */
  const perRun = (name) => (1000 * time.by_process[name]) / executed;
  return { operator: perRun("operator-0"), aggregator: perRun("aggregator"), node: perRun("anvil") };
}

/** @type {Record<"today" | "keeper", Record<string, number>>[]} */
const samples = [];
for (let round = 0; round < rounds; round++) {
  const today = await measureNetwork(values.bin);
  const keeper = await measureKeeper(workflows, KEEPER_SLOTS, join(directory, "anvil.log"));
  samples.push({ today, keeper });
  console.table(samples.at(-1));
}
rmSync(directory, { recursive: true });

/** The mean time of these processes together. @param {"today" | "keeper"} subject @param {string[]} names */
function mean(subject, ...names) {
  const times = samples.flatMap((sample) => names.map((name) => sample[subject][name]));
  const total = times.reduce((sum, time) => sum + time, 0);
  return Number((total / rounds).toFixed(2));
}

const comparisons = [
  {
    name: "operator_time_per_run_script",
    value: mean("today", "operator"),
    peer: "viem keeper bot",
    peer_value: mean("keeper", "bot"),
    note: "one operator with its sandbox, without the chain's node; lower is better",
  },
  {
    name: "processor_time_per_run_with_node",
    value: mean("today", "operator", "aggregator", "node"),
    peer: "viem keeper bot",
    peer_value: mean("keeper", "bot", "node"),
    note: "both include anvil, which answers their calls and mines their transactions; lower is better",
  },
];
const rows = comparisons.map((row) => ({ ...row, unit: "ms", ratio: row.value / row.peer_value }));
console.table(rows, ["name", "value", "peer", "peer_value", "ratio"]);
mkdirSync(RESULTS, { recursive: true });
writeFileSync(join(RESULTS, "runs.json"), JSON.stringify(rows, null, 2));
