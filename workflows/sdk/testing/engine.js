// Runs a module as the sandbox does: on QuickJS, with the operators' own SDK sources, which are in `runtime/`.
import { existsSync, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { EvalFlags, JSException, QuickJS } from "quickjs-wasi";
import { callNative, nativeNames } from "./natives.js";

/** @import { JSValueHandle } from "quickjs-wasi" */
/** @import { Answer } from "./chain.js" */
/** @typedef {[chainId: number, method: string, params: string]} Read */
/** @typedef {{ outcome: string, message?: string, stack?: string, calls?: `0x${string}`[][] }} Ending */

/** The operators' defaults. */
export const LIMITS = { reads: 64, outputBytes: 128 << 10, logLines: 64, logBytes: 1024, memoryBytes: 64 << 20 };
/** What a call adds to the output besides its data. */
const CALL_BYTES = 52;
/** Ends an endless loop without a clock. The engine polls once in 10,000 jumps and calls. */
const MAX_POLLS = 10_000;
/** Small enough that the engine's stack ends before Node's. */
const STACK_BYTES = 256 << 10;
/** The modules whose files are not named after them: crates/sandbox/src/engine/sdk.rs. @type {Record<string, string>} */
const FILES = {
  "@ditto/workflow": "2/workflow",
  viem: "2/viem",
  "viem/chains": "2/chains",
  "viem/ens": "2/viem-ens",
  "ditto:second-driver": "2/driver",
};

/** @param {string} name */
function sourceOf(name) {
  const files = FILES[name] ? [FILES[name]] : [3, 2, 1].map((edition) => name.replace("ditto:", `${edition}/`));
  const file = files.map((file) => new URL(`../runtime/${file}.js`, import.meta.url)).find(existsSync);
  if (!file) throw new Error(`${name} cannot be imported`);
  return readFileSync(file, "utf8");
}

/** @param {string} line */
function shortened(line) {
  const bytes = Buffer.from(line);
  if (bytes.length <= LIMITS.logBytes) return bytes.toString();
  // Streaming holds back a character that was cut.
  return `${new TextDecoder().decode(bytes.subarray(0, LIMITS.logBytes - 3), { stream: true })}...`;
}

/** Interprets the operands of `op_end`. @param {string} kind @param {string} detail @returns {Ending} */
function endingOf(kind, detail) {
  if (kind === "nothing" || (kind === "calls" && detail === "[]")) return { outcome: "nothing_to_do", calls: [] };
  if (kind === "discard") return { outcome: "calls", calls: [] };
  if (kind === "unsupported_chain") return { outcome: kind, message: `the run reads chain ${detail}: add it to \`chains\`` };
  if (kind === "too_large") return { outcome: "output_too_large", message: `the calls exceed ${LIMITS.outputBytes} bytes` };
  if (kind !== "calls") return { outcome: "bad_output", message: detail };
  /** @type {`0x${string}`[][]} */
  const calls = JSON.parse(detail.toLowerCase());
  if (calls.reduce((sum, [, , data]) => sum + CALL_BYTES + data.length / 2 - 1, 0) > LIMITS.outputBytes) return endingOf("too_large", "");
  return { outcome: kind, calls: calls.map(([to, value, data]) => [to, `0x${value}`, data]) };
}

/** @param {JSValueHandle} error @param {string} message @returns {Ending} */
function thrown(error, message) {
  const outcome = message === "InternalError: out of memory" ? "out_of_memory" : "threw";
  return { outcome, message, stack: error.isError ? error.getProp("stack").toString() : "" };
}

/** What a run has done. Host functions cannot stop the engine at once, so everything after the first ending is ignored. */
class Trace {
  /** @type {Ending | undefined} */
  ending;
  /** @type {string[]} */
  logs = [];
  /** @type {Read[]} */
  reads = [];
  /** @type {Answer[]} */
  answers = [];
  /** The unhandled rejections, by promise. @type {Map<number, JSValueHandle>} */
  rejections = new Map();

  /** @param {Ending} ending */
  end(ending) {
    const [reason] = this.rejections.values();
    this.ending ??= reason ? thrown(reason, `a promise was rejected and nobody handled it: ${reason.toString()}`) : ending;
    return this.ending;
  }

  /** @type {Record<string, (...operands: JSValueHandle[]) => unknown>} */
  ops = {
    op_of_the_run: () => {},
    op_log: (line) => this.logs.length < LIMITS.logLines && this.logs.push(shortened(line.toString())),
    op_end: (kind, detail) => void this.end(endingOf(kind.toString(), detail.toString())),
    op_threw: (error, message) => {
      this.ending = thrown(error, message.toString());
    },
    op_chain_read: (chain, method, params) => {
      if (this.reads.length < LIMITS.reads) return this.reads.push([Number(chain.toString()), method.toString(), params.toString()]) - 1;
      this.ending = { outcome: "too_many_reads", message: `a run may make ${LIMITS.reads} reads: use multicall` };
    },
  };
}

/** @type {Promise<WebAssembly.Module> | undefined} */
let wasm;

/** An engine for one run. */
export async function startEngine() {
  wasm ??= WebAssembly.compile(new Uint8Array(readFileSync(createRequire(import.meta.url).resolve("quickjs-wasi/quickjs.wasm"))));
  const trace = new Trace();
  let [polls, isRunning] = [0, false];
  const vm = await QuickJS.create({
    wasm: await wasm,
    memoryLimit: LIMITS.memoryBytes,
    maxStackSize: STACK_BYTES,
    timezoneOffset: 0,
    moduleLoader: { load: sourceOf },
    onUnhandledRejection: (promise, reason, isHandled) =>
      isHandled ? trace.rejections.delete(promise.identity) : trace.rejections.set(promise.identity, reason.dup()),
    interruptHandler() {
      if (++polls > MAX_POLLS) trace.ending ??= { outcome: "timed_out", message: "the run does not end" };
      return isRunning && trace.ending !== undefined;
    },
  });
  const ops = vm.newObject();
  for (const [name, op] of Object.entries(trace.ops)) {
    ops.setProp(name, vm.newFunction(name, (...operands) => vm.hostToHandle(trace.ending ? undefined : op(...operands))));
  }
  for (const name of nativeNames) ops.setProp(name, vm.newFunction(name, (...operands) => vm.newString(callNative(name, operands.map(String)))));
  vm.global.setProp("__ditto", ops);
  const start = `import * as driver from "ditto:driver"; import { decode, encode } from "ditto:state";
    const drive = (loading) => { const module = {}; driver.drive(loading.then((all) => { module.default = all.default; }), module); };
    globalThis.sdk = { ...driver, drive, decode, encode };`;
  vm.evalCode(start, "start", EvalFlags.TYPE_MODULE);
  vm.executePendingJobs();
  const sdk = vm.global.getProp("sdk");
  vm.evalCode(sourceOf("ditto:lockdown"));
  /** Calls a function of the SDK. @param {string} name @param {unknown[]} operands */
  const call = (name, ...operands) => vm.dump(vm.callFunction(sdk.getProp(name), vm.undefined, ...operands.map((value) => vm.hostToHandle(value))));

  /** Runs JavaScript until it waits. @param {() => unknown} enter */
  function step(enter) {
    isRunning = true;
    try {
      enter();
      vm.executePendingJobs();
    } catch (error) {
      if (!trace.ending && !(error instanceof JSException)) throw error;
      if (error instanceof JSException) trace.ending ??= thrown(error.handle, `${error.name}: ${error.message}`);
    } finally {
      isRunning = false;
    }
  }

  /** @param {string} code @param {unknown[]} operands @param {(...read: Read) => Promise<Answer>} read */
  async function run(code, operands, read) {
    vm.callFunction(sdk.getProp("prepare"), vm.undefined, ...operands.map((value) => vm.hostToHandle(value)));
    step(() => vm.callFunction(sdk.getProp("drive"), vm.undefined, vm.evalCode(code, "workflow.js", EvalFlags.TYPE_MODULE)));
    for (let index = 0; !trace.ending && index < trace.reads.length; index++) {
      const answer = await read(...trace.reads[index]);
      trace.answers.push(answer);
      step(() => ("revert" in answer ? call("answer", index, 1, answer.revert) : call("answer", index, 0, JSON.stringify(answer.result))));
    }
    const { logs, reads, answers } = trace;
    return { ...trace.end({ outcome: "threw", message: "the run waits for a promise that never settles" }), logs, reads, answers };
  }

  return { call, run, dispose: () => vm.dispose() };
}
