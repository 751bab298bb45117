// Makes `ctx`, runs the workflow, checks what it returned. Everything in here is out of a workflow's reach, except `ctx`.
import { begin, begun, deepFreeze, raw, isHex, show, textOf } from "ditto:native";
import { isAccount, maxUint256 } from "ditto:bytes";
import { eventsFrom } from "ditto:logs";
import { chainOf } from "ditto:reads";
import * as viem from "viem";
import * as chains from "viem/chains";
import * as ens from "viem/ens";
import * as workflow from "@ditto/workflow";

export { answer } from "ditto:reads";

const { freeze, keys, defineProperty, getOwnPropertyDescriptor } = Object;
const { isArray } = Array;
const { parse } = JSON;
const { construct } = Reflect;
const { imul } = Math;

let ctx;
/** Most bytes that the run may return. */
let outputLimit;

// --- Time and chance, fixed by the input --------------------------------------------------------------------------------

/** What belongs to one run ends the evaluation for all of them. */
function ofTheRun() {
  if (!begun) raw.op_of_the_run();
}

let now = 0;
const RealDate = Date;
function FixedDate(...operands) {
  if (new.target === undefined || operands.length === 0) ofTheRun();
  if (new.target === undefined) return new RealDate(now).toString();
  return construct(RealDate, operands.length === 0 ? [now] : operands, new.target);
}
// The one property that would lead back to the real clock is its prototype's constructor.
defineProperty(FixedDate, "prototype", { value: RealDate.prototype, writable: false });
defineProperty(RealDate.prototype, "constructor", { value: FixedDate, writable: true, configurable: true });
defineProperty(FixedDate, "name", { value: "Date", configurable: true });
defineProperty(FixedDate, "length", { value: 7, configurable: true });
for (const name of ["UTC", "parse"]) defineProperty(FixedDate, name, getOwnPropertyDescriptor(RealDate, name));
defineProperty(FixedDate, "now", { value: { now: () => (ofTheRun(), now) }.now, writable: true, configurable: true });
globalThis.Date = FixedDate;

// xoshiro128**, on 32-bit integers only, so that it gives the same bits everywhere.
let [s0, s1, s2, s3] = [1, 2, 3, 4];
function next32() {
  ofTheRun();
  const t5 = imul(s1, 5);
  const result = imul((t5 << 7) | (t5 >>> 25), 9) >>> 0;
  const t = s1 << 9;
  s2 ^= s0;
  s3 ^= s1;
  s1 ^= s2;
  s0 ^= s3;
  s2 ^= t;
  s3 = (s3 << 11) | (s3 >>> 21);
  return result;
}
/** Murmur3's finalizer: spreads the seed over the state. */
function mix(word) {
  let h = word | 0;
  h = imul(h ^ (h >>> 16), 0x85ebca6b);
  h = imul(h ^ (h >>> 13), 0xc2b2ae35);
  return h ^ (h >>> 16);
}
defineProperty(Math, "random", {
  value: { random: () => ((next32() >>> 5) * 67108864 + (next32() >>> 6)) / 9007199254740992 }.random,
  writable: true,
  configurable: true,
});

// --- Logging --------------------------------------------------------------------------------------------------------------

function log(...values) {
  raw.op_log(values.map(textOf).join(" "));
}
globalThis.console = freeze({ log, info: log, warn: log, error: log, debug: log });

// What every run shares with the next one in its process is nobody's to write on.
for (const shared of [log, ...[viem, chains, ens, workflow].flatMap((names) => keys(names).map((name) => names[name]))]) {
  if (typeof shared !== "function") continue;
  freeze(shared.prototype ?? shared);
  freeze(shared);
}

// --- The run --------------------------------------------------------------------------------------------------------------

/**
 * Fixes time and chance and makes `ctx`, before anything of the workflow that depends on them. Operand by
 * operand, `w0` to `w7` being the seed in 32-bit words: to parse one object would cost every run more.
 */
export function prepare(workflow, occurrence, account, slot, timestamp, chains, args, w0, w1, w2, w3, w4, w5, w6, w7, events, moreEvents, tip, most) {
  begin();
  outputLimit = most;
  now = timestamp;
  s0 = mix(w0 ^ mix(w4));
  s1 = mix(w1 ^ mix(w5 + 1));
  s2 = mix(w2 ^ mix(w6 + 2));
  s3 = mix(w3 ^ mix(w7 + 3));
  if ((s0 | s1 | s2 | s3) === 0) s0 = 1;
  const run = { supported: new Set(chains === "" ? [] : chains.split(",")), account, tip: BigInt(tip) };
  ctx = freeze({
    workflow,
    occurrence: BigInt(occurrence),
    account,
    slot: BigInt(slot),
    timestamp,
    args: deepFreeze(parse(args)),
    events: eventsFrom(events),
    moreEvents,
    log,
    chain: (id) => chainOf(id, run),
  });
}

function describe(error) {
  try {
    if (error instanceof Error) {
      void error.stack; // has the host note the line
      const { name, message } = error;
      return name === "Error" ? `${message}` : `${name}: ${message}`;
    }
    return `threw ${show(error)}, which is not an Error`;
  } catch {
    return "threw a value that cannot be shown";
  }
}

export async function drive(evaluated, namespace) {
  let result;
  try {
    await evaluated;
    const definition = namespace.default;
    if (definition === null || typeof definition !== "object" || typeof definition.run !== "function") {
      throw new TypeError("the module's default export must be defineWorkflow({ async run(ctx) { ... } })");
    }
    result = await definition.run(ctx);
  } catch (error) {
    raw.op_threw(error, describe(error));
    return;
  }
  settle(result);
}

function settle(result) {
  if (result === undefined || result === null) return raw.op_end("nothing", "");
  if (result === "discard") return raw.op_end("discard", "");
  let calls;
  try {
    if (!isArray(result)) throw new TypeError(`run must return an array of calls or nothing, not ${show(result)}`);
    if (result.length === 0) return raw.op_end("nothing", "");
    // A call is at least 52 bytes of output, so an array this long is too large before it is looked at.
    if (result.length * 52 > outputLimit) return raw.op_end("too_large", "");
    calls = "";
    for (let i = 0; i < result.length; i++) calls += `${i === 0 ? "" : ","}${callOf(result[i], `calls[${i}]`)}`;
  } catch (error) {
    let message = "the returned value cannot be read";
    try {
      message = `${error.message}`;
    } catch {
      // A getter of the workflow's threw something that throws: the general message stands.
    }
    return raw.op_end("bad_output", message);
  }
  raw.op_end("calls", `[${calls}]`);
}

/** A call as JSON. Nothing in it needs an escape. */
function callOf(call, where) {
  if (call === null || typeof call !== "object") throw new TypeError(`${where}: expected { to, value?, data? }, got ${show(call)}`);
  const names = keys(call);
  for (let i = 0; i < names.length; i++) {
    const key = names[i];
    if (key !== "to" && key !== "value" && key !== "data") throw new TypeError(`${where}.${key}: a call has only to, value and data`);
  }
  const { to, value = 0n, data = "0x" } = call;
  if (!isAccount(to)) throw new TypeError(`${where}.to: ${show(to)} is not an address`);
  if (typeof value !== "bigint" || value < 0n || value > maxUint256) {
    throw new TypeError(`${where}.value: ${show(value)} is not a bigint from 0 to 2^256 - 1`);
  }
  if (!isHex(data) || data.length % 2) throw new TypeError(`${where}.data: ${show(data)} is not 0x hex of whole bytes`);
  return `["${to}","${value.toString(16)}","${data}"]`;
}
