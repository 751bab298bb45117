// Runs one operator under one load.

import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { id as hashOf, parseEther } from "ethers";
import { SLOT_SECONDS, WATCHED, watchedAbi } from "./network.mjs";
import { Process } from "./processes.mjs";
import { serve } from "./publications.mjs";
import { BOUND, HEAVY_SCRIPT, PUBLISHED, script, word } from "./workflows.mjs";

/**
 * @typedef {import("./network.mjs").Network} Network
 * @typedef {import("./workflows.mjs").Kind} Kind
 * @typedef {object} Load
 * @property {number} count watchers
 * @property {Kind[]} kinds their kinds, in turn
 * @property {number} [touched] how many see a change in each slot; 1% by default
 * @property {boolean} [distinct] whether each has its own script
 * @property {boolean} [reloads] whether the operator does without traces
 * @property {boolean} [atNode] whether the node runs all calls
 * @property {boolean} [hostile] whether they are heavy, and their payers hold 0.01 ether
 * @property {boolean} [burst] whether all watch one value, and act at once
 */

const PAYERS = 1000;
const SLOTS = 21;
/** Workflows that may be awake once the operator has settled. */
const STILL_AWAKE = 3;
/** Slots with changes before the measured ones. */
const WARM_SLOTS = 5;
/** Changes per slot that no workflow watches. */
const OTHER_CHANGES = 300;
/** Keys of a load. Each load has its own, but they share their storage with the other loads': see Load.sol. */
const KEYS = 10_000_000;
/** The first position that no idle watcher uses. The other changes are there, and then the values that reach their bound. */
const UNSHARED = KEYS / 2;
/** Each load has this many such values, and as many numbers for its changes. */
const PER_LOAD = 1000;
/** The kinds of the workflows that act, one in each measured slot. @type {Kind[]} */
const ACTORS = ["condition", "event", "script"];

/** The funded accounts, which loads of the same sort share. @type {Map<string, string[]>} */
const payers = new Map();
let loads = 0;

/**
 * @template T
 * @param {T[]} items
 * @param {number} index
 */
const inTurn = (items, index) => /** @type {T} */ (items[index % items.length]);

/**
 * The watchers of a load, followed by those that act.
 * @param {Network} network
 * @param {Load} load
 * @param {{ idle: number, acting: number, burst: number }} keys the first of each sort
 */
async function watchersOf(network, load, keys) {
  const codes = load.hostile
    ? [HEAVY_SCRIPT]
    : Array.from({ length: load.distinct ? load.count : 1 }, (_, index) => script(index));
  await network.publishCodes([script(0), ...codes]);
  const hashes = codes.map(hashOf);
  const group = `${load.hostile} ${load.burst}`;
  const accounts = payers.get(group) ?? (await network.accounts(PAYERS, parseEther(load.hostile ? "0.01" : "10")));
  payers.set(group, accounts);
  const watchers = Array.from({ length: load.count }, (_, index) => {
    return {
      kind: inTurn(load.kinds, index),
      key: load.burst ? keys.burst : keys.idle + index,
      account: inTurn(accounts, index),
      code: inTurn(hashes, index),
    };
  });
  const actors = await network.accounts(SLOTS, parseEther("1"));
  return watchers.concat(
    actors.map((account, index) => ({
      kind: inTurn(ACTORS, index),
      key: keys.acting + index,
      account,
      code: hashOf(script(0)),
    })),
  );
}

/**
 * Returns a function that sums the operator's series with a prefix.
 * @param {Network} network
 */
async function scrape(network) {
  const text = await fetch(`${network.operator.telemetry}/metrics`).then(
    (answer) => answer.text(),
    () => "",
  );
  const lines = text.split("\n");
  return (/** @type {string} */ prefix) =>
    lines.filter((line) => line.startsWith(prefix)).reduce((sum, line) => sum + Number(line.split(" ").at(-1)), 0);
}

/**
 * The block times of an event, by key.
 * @param {Network} network
 * @param {string} event
 * @param {number[]} keys
 * @param {string} fromBlock
 * @returns {Promise<{ key: number, time: number }[]>}
 */
async function times(network, event, keys, fromBlock) {
  const topics = [watchedAbi.getEvent(event)?.topicHash, keys.map((key) => `0x${word(key)}`)];
  /** @type {{ topics: string[], blockTimestamp: string }[]} */
  const logs = await network.rpc("eth_getLogs", { address: WATCHED, topics, fromBlock });
  return logs.map((log) => ({ key: Number(log.topics[1]), time: Number(log.blockTimestamp) }));
}

/**
 * @param {Network} network
 * @param {string} binaries
 * @param {Load} load
 */
export async function measure(network, binaries, load) {
  loads += 1;
  const own = KEYS * loads + UNSHARED + PER_LOAD * loads;
  const keys = { idle: KEYS * loads, acting: own, burst: own + SLOTS };
  const watchers = await watchersOf(network, load, keys);
  const { server, url } = await serve(network, watchers, 30 * 86_400);
  const endpoint = await network.startProxy({ no_subscriptions: true, more_logs: { topic: PUBLISHED, url } });
  for (const file of ["index.redb", "moments.redb"]) rmSync(join(network.operator.state_dir, file), { force: true });
  const config = join(network.directory, "measured.toml");
  const tracing = `\n[watchers]\ntrace_from = ${load.reloads ? KEYS : 0}\n`;
  const settings = load.atNode ? network.config.replace('calls = "auto"', 'calls = "node"') : network.config;
  writeFileSync(config, settings.replace(network.url, endpoint.url) + tracing);
  // The pin has to reach the new count of workflows.
  await sleep(2000 * SLOT_SECONDS);
  const began = Date.now();
  const operator = new Process(
    join(binaries, "ditto-operator"),
    ["run", "--config", config],
    join(network.directory, `load-${loads}.log`),
  );
  const isSettled = async () => {
    const sum = await scrape(network);
    return (
      sum('ditto_operator_workflows{state="asleep"') >= watchers.length - STILL_AWAKE &&
      sum('ditto_operator_watched_reads{state="stale"') === 0
    );
  };
  await operator.until(load.hostile ? 60 : 900, isSettled);
  const startSeconds = (Date.now() - began) / 1000;

  const sample = async () => ({ sum: await scrape(network), ms: operator.cpuMs(), at: Date.now() });
  const [fromBlock, first, touched] = [
    await network.rpc("eth_blockNumber"),
    network.slot() + 1 + WARM_SLOTS,
    load.touched ?? load.count / 100,
  ];
  const sent = [];
  let before = await sample();
  for (let step = -WARM_SLOTS; step < SLOTS; step++) {
    await sleep(1000 * network.startOf(first + step) - Date.now());
    if (step === 0) before = await sample();
    const round = step + WARM_SLOTS + 1;
    const value = PER_LOAD * loads + round;
    const changes = [
      [keys.idle + ((round * touched) % Math.max(load.count, 1)), touched, value],
      [UNSHARED, OTHER_CHANGES, value],
      [keys.acting + step, Number(step >= 0), BOUND],
      [keys.burst, Number(step === 0 && load.burst === true), BOUND],
    ];
    sent.push(
      network.callAll(
        WATCHED,
        changes.map((change) => watchedAbi.encodeFunctionData("set", change)),
      ),
    );
  }
  await sleep(1000 * network.startOf(first + SLOTS) - Date.now());
  const after = await sample();
  await Promise.all(sent);

  const acting = watchers.slice(load.burst ? 0 : load.count).map(({ key }) => key);
  const acted = () => times(network, "Acted", [...new Set(acting)], fromBlock);
  await operator.until(load.burst ? 120 : 12, async () => (await acted()).length >= acting.length);
  const changed = new Map(
    (await times(network, "Changed", [...new Set(acting)], fromBlock)).map(({ key, time }) => [key, time]),
  );
  const latencies = (await acted()).map(({ key, time }) => time - (changed.get(key) ?? 0)).sort((a, b) => a - b);
  const peakBytes = operator.peakBytes();
  await operator.stop();
  await endpoint.proxy.stop();
  server.close();

  const slots = (after.at - before.at) / 1000 / SLOT_SECONDS;
  const perSlot = (/** @type {string} */ name) => Math.round((after.sum(name) - before.sum(name)) / slots);
  return {
    ms: Math.round((after.ms - before.ms) / slots),
    bytes: perSlot("ditto_rpc_bytes_total"),
    requests: perSlot("ditto_rpc_requests_total"),
    runs: perSlot("ditto_operator_simulations_total"),
    differences: after.sum("ditto_operator_sleep_differences_total"),
    peakBytes,
    startSeconds,
    due: acting.length,
    executed: latencies.length,
    /** The median, the 95th percentile and the maximum, in seconds. */
    latency: [0.5, 0.95, 1].map((part) => latencies[Math.ceil(part * latencies.length) - 1]),
  };
}
