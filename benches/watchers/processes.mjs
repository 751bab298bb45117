// Starts processes, and reads their resource usage.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { openSync, readdirSync, readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";

/** Milliseconds in a clock tick of /proc. */
const TICK_MS = 10;
/** Longer than the founding of a network takes on a busy machine. */
const START_SECONDS = 300;

/** @type {Set<import("node:child_process").ChildProcess>} */
const running = new Set();
process.on("exit", () => {
  for (const child of running) child.kill("SIGKILL");
});
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => process.exit(2));

/**
 * A file's text, or none if its process has ended.
 * @param {string} path
 */
function proc(path) {
  try {
    return readFileSync(`/proc/${path}`, "utf8");
  } catch {
    return "";
  }
}

/** The parent and processor time of every process. The time includes that of reaped children. */
function processes() {
  const pids = readdirSync("/proc").map(Number).filter(Boolean);
  return pids.map((pid) => {
    const fields = (proc(`${pid}/stat`).split(") ").at(-1) ?? "").split(" ").map(Number);
    const ticks = fields.slice(11, 15).reduce((sum, one) => sum + one, 0);
    return { pid, parent: fields[1], ms: TICK_MS * ticks };
  });
}

export class Process {
  /**
   * @param {string} program
   * @param {string[]} args
   * @param {string} log
   */
  constructor(program, args, log) {
    const file = openSync(log, "w");
    this.log = log;
    this.child = spawn(program, args, { stdio: ["ignore", file, file] });
    running.add(this.child);
    this.ended = once(this.child, "exit").then(() => running.delete(this.child));
  }

  output() {
    return readFileSync(this.log, "utf8");
  }

  /**
   * Returns whether a condition came true in time.
   * @param {number} seconds
   * @param {() => boolean | Promise<boolean>} holds
   */
  async until(seconds, holds) {
    for (const end = Date.now() + 1000 * seconds; Date.now() < end; await sleep(1000)) {
      if (!running.has(this.child)) throw new Error(`a process ended:\n${this.output().slice(-2000)}`);
      if (await holds()) return true;
    }
    return false;
  }

  /** The line of JSON that `ditto-devnet` prints when it is ready. */
  async description() {
    const line = () => /^\{.*\n/m.exec(this.output())?.[0] ?? "";
    if (!(await this.until(START_SECONDS, () => line() !== ""))) throw new Error(`no description:\n${this.output()}`);
    return JSON.parse(line());
  }

  /** Milliseconds of processor time, with all its descendants. */
  cpuMs() {
    const all = processes();
    const family = all.filter(({ pid }) => pid === this.child.pid);
    for (const { pid } of family) family.push(...all.filter(({ parent }) => parent === pid));
    return family.reduce((sum, { ms }) => sum + ms, 0);
  }

  /** The largest resident set so far, in bytes. */
  peakBytes() {
    return 1024 * Number(/VmHWM:\s+(\d+)/.exec(proc(`${this.child.pid}/status`))?.[1]);
  }

  async stop() {
    this.child.kill("SIGINT");
    await this.ended;
  }
}
