import { appendFileSync } from "node:fs";
import { decodeAbiParameters, getAddress, parseAbiParameters, slice } from "viem";
import { within } from "../fields.js";
import { bundle } from "./bundle.js";
import { startEngine } from "./engine.js";
import { RunError } from "./errors.js";
import { REGISTRY, inputOf } from "./input.js";

export { Revert, RunError } from "./errors.js";
export { testAccount } from "./input.js";

/** These outcomes depend on the machine, so a replay cannot confirm them. */
const UNRECORDED = ["timed_out", "out_of_memory"];

/** @type {typeof import("./index.js").runWorkflow} */
export async function runWorkflow(script, scenario = {}) {
  const { name, code, frames } = await bundle(script);
  const engine = await startEngine();
  try {
    const { chains, operands, recorded } = inputOf(scenario, () => within("state", () => engine.call("encode", scenario.state ?? null)));
    const run = await engine.run(code, operands, async (id, method, params) => chains.get(id)?.answer(method, params) ?? { result: null });
    const { outcome, logs, answers, calls = [] } = run;
    const reads = run.reads.map(([chainId, method, params]) => ({ chainId, method, params: JSON.parse(params) }));
    if (process.env.DITTO_RECORD && !UNRECORDED.includes(outcome)) {
      const result = { outcome, calls, reads: reads.map(Object.values), logs };
      appendFileSync(process.env.DITTO_RECORD, `${JSON.stringify({ name, code, input: recorded, answers, result })}\n`);
    }
    if (!run.calls) {
      const error = new RunError(outcome, run.message ?? outcome, logs);
      const own = frames(run.stack ?? "");
      if (own.length > 0) error.stack = [`${error}`, ...own].join("\n");
      throw error;
    }
    const discarded = outcome === "calls" && calls.length === 0;
    const save = calls.at(-1)?.[0] === REGISTRY ? calls.pop() : undefined;
    const stateBytes = save ? decodeAbiParameters(parseAbiParameters("address, bytes"), slice(save[2], 4))[1] : recorded.additions.state?.bytes;
    return {
      calls: calls.map(([to, value, data]) => ({ to: getAddress(to), value: BigInt(value), data })),
      discarded,
      state: engine.call("decode", stateBytes ?? "0x"),
      logs,
      reads,
    };
  } finally {
    engine.dispose();
  }
}
