// Compiles and runs scripts for crates/author/src/trial/runner/wasm.rs. The module's calls cannot wait for a promise, so
// they wait for a thread.
import { MessageChannel, Worker, receiveMessageOnPort } from "node:worker_threads";

/** Ends a script that the engine cannot interrupt. It is far above the operators' limit, also on a slow machine. */
const PATIENCE_MS = 60_000;

function startThread() {
  const { port1, port2 } = new MessageChannel();
  const answered = new Int32Array(new SharedArrayBuffer(4));
  const worker = new Worker(new URL("script-thread.js", import.meta.url), { workerData: { port: port2, answered }, transferList: [port2] });
  worker.unref();
  return { worker, port: port1, answered };
}

/** @type {ReturnType<typeof startThread> | undefined} */
let thread;

/** @param {string} name @returns {(...args: unknown[]) => unknown} */
const inThread = (name) => (...args) => {
  thread ??= startThread();
  const { worker, port, answered } = thread;
  const before = Atomics.load(answered, 0);
  port.postMessage({ name, args });
  // The notification of the last answer may come late.
  while (Atomics.wait(answered, 0, before, PATIENCE_MS) === "ok");
  const answer = receiveMessageOnPort(port)?.message;
  if (!answer) {
    worker.terminate();
    thread = undefined;
    if (name === "compile") throw new Error("the compiler does not answer");
    return { End: ["TimedOut", []] };
  }
  if (answer.error) throw new Error(answer.error);
  return answer.result;
};

export const scripts = { compile: inThread("compile"), start: inThread("start"), resume: inThread("resume") };
