// Replays recorded actions, and notes which regions each group of them enters.
import { createClient, custom } from "viem";
import { moduleOf } from "../../workflows/sdk/engine/assemble.js";
import { concat, leb } from "../../workflows/sdk/engine/binary.js";
import { inModule } from "../../workflows/sdk/engine/wasm.js";
import { OPCODE } from "./regions.js";

/** @import { Exports } from "../../workflows/sdk/engine/wasm.js" */
/** @import { Region } from "./regions.js" */
/** @typedef {{ method: string, params?: unknown[] }} Request */
/** @typedef {{ group: string, action: string, parameters: object, sender?: `0x${string}`, now: number, fails: boolean, answers: (Request & { result?: unknown, error?: object })[] }} Recording */

/** @type {WebAssembly.Module} */
let module;
/** @type {Exports[]} */
const instances = [];

/** The package's engine during the replay. */
export const start = inModule(async (host) => {
  const exports = /** @type {Exports} */ (new WebAssembly.Instance(module, { host }).exports);
  instances.push(exports);
  return exports;
});

/** Bodies in which each region sets the byte at its number. Those addresses are the far end of the stack. @param {Region[][]} functions */
function marking(functions) {
  let number = 0;
  return functions.map((regions) => {
    const { bytes } = regions[0].item;
    const marked = regions.flatMap(({ entry }, index) => [[OPCODE.constant, ...leb(number++, true), OPCODE.constant, 1, OPCODE.store8, 0, 0], bytes.subarray(entry, regions[index + 1]?.entry)]);
    return concat([bytes.subarray(0, regions[0].entry), ...marked]);
  });
}

/** A request that the code has changed since the recording gets the most similar one's answer. @param {Recording} recording */
function clientOf({ answers, sender }) {
  /** @type {((request: Request) => unknown)[]} */
  const keys = [
    ({ params }) => JSON.stringify(params),
    ({ params }) => {
      const { data, topics } = Object(params?.[0]);
      return `${data?.slice(0, 10)} ${topics?.[0]} ${topics?.length}`;
    },
  ];
  /** @param {Request} asked */
  async function request(asked) {
    const [found] = keys.flatMap((key) => answers.filter((answer) => answer.method === asked.method && key(answer) === key(asked)));
    if (!found || found.error) throw found?.error ?? { code: 3, message: "execution reverted" };
    return found.result;
  }
  return createClient({ account: sender, transport: custom({ request }, { retryCount: 0 }) });
}

/**
 * @param {ReturnType<typeof import("./linked.js").readLinked>} linked @param {Region[][]} functions @param {Recording[]} recordings
 * @param {Record<string, (client: unknown, parameters: object) => Promise<unknown>>} actions of a package whose engine is `start`
 */
export async function profile(linked, functions, recordings, actions) {
  module = new WebAssembly.Module(moduleOf(linked.head, marking(functions), linked.segments));
  const regions = functions.flat();
  const { now } = Date;
  for (const recording of recordings) {
    Date.now = () => recording.now;
    await actions[recording.action](clientOf(recording), recording.parameters).catch((error) => {
      if (!recording.fails) console.error(`warning: a recording of ${recording.action} is outdated (docs/package-engine.md): ${error.message}`);
    });
    for (const { memory } of instances.splice(0)) {
      new Uint8Array(memory.buffer, 0, regions.length).forEach((isEntered, number) => {
        if (isEntered) regions[number].groups.add(recording.group);
      });
    }
  }
  Date.now = now;
}
