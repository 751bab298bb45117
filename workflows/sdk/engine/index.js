// Runs a request in the command line's own code: crates/author/src/package.
import { FieldError } from "../fields.js";
import { startProgram } from "./program.js";
import { startModule } from "./wasm.js";

/** @import { Endpoint } from "./endpoint.js" */
/** @typedef {{ send(line: string): void, end?(): void }} Session */
/** @typedef {{ receive(line: string): void, fail(error: unknown): void }} Listener */
/** @typedef {Record<string, (...args: never[]) => unknown>} Functions what the module can call, by name */

/**
 * The result of an action. It reads the chain through `endpoint`, and files through `functions`.
 * @param {{ action: string, parameters: unknown, network?: unknown, block?: unknown }} request
 * @param {{ endpoint?: Endpoint, functions?: Functions }} access
 * @returns {Promise<unknown>}
 */
export async function act(request, { endpoint, functions = {} } = {}) {
  const { MODULE } = await import("./module.js");
  /** @type {Session | undefined} */
  let session;
  const outcome = new Promise((resolve, reject) => {
    /** @param {string} line */
    function receive(line) {
      const { id, batch, result, error } = JSON.parse(line);
      if (batch) endpoint?.answer(batch).then((responses) => session?.send(JSON.stringify({ id, batch: responses }))).catch(reject);
      else if (!error) resolve(result);
      else if (error.field !== undefined) reject(new FieldError(error.field, error.message));
      else reject((error.isEndpoint && endpoint?.failure) || new Error(error.message));
    }
    const listener = { receive, fail: reject };
    (MODULE ? startModule(MODULE, listener, functions) : startProgram(listener))
      .then((started) => {
        session = started;
        session.send(JSON.stringify(request));
      })
      .catch(reject);
  });
  return outcome.finally(() => {
    endpoint?.close();
    session?.end?.();
    session = undefined;
  });
}
