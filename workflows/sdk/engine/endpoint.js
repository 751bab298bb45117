// Sends the engine's JSON-RPC requests with a viem client, in forms that wallets accept.
import { toHex } from "viem";
import { isTable } from "../fields.js";

/** @import { Client, Hex } from "viem" */
/** @typedef {{ id: number, method: string, params: unknown[] }} Request */
/** @typedef {{ address?: unknown, fromBlock: Hex, toBlock: Hex }} Filter */

/** Public endpoints limit bursts. */
const CONCURRENCY = 8;
/** Most requests for one search: a year of Ethereum's blocks in pages of 3,000. */
const MAX_PAGES = 1000n;
const [INTERNAL_ERROR, REVERTED] = [-32603, 3];

/** The node's own error. viem has it as a cause, and wallets nest it in `data`. @param {unknown} thrown */
function errorOf(thrown) {
  let error = { code: INTERNAL_ERROR, message: `${Object(thrown).shortMessage ?? thrown}`, data: undefined };
  let isRevert = false;
  for (let cause = Object(thrown); isTable(cause) || cause instanceof Error; cause = Object(cause).cause ?? Object(cause).data?.originalError ?? Object(cause).data) {
    const { code, details, message = "", data } = Object(cause);
    if (!Number.isSafeInteger(code)) continue;
    error = { code, message: `${details ?? message}`, data };
    isRevert ||= code === REVERTED || /execution reverted/i.test(error.message);
  }
  return isRevert ? { ...error, message: "execution reverted" } : error;
}

export class Endpoint {
  /** The last error of the client that was no revert. @type {unknown} */
  failure;
  /** All reads are of one block, so their results stay valid. @type {Map<string, unknown>} */
  #results = new Map();
  /** @type {Promise<unknown>[]} */
  #lanes = Array.from({ length: CONCURRENCY }, () => Promise.resolve());
  #isClosed = false;

  /** @param {Client} client @param {{ number: Hex, hash: Hex }} block */
  constructor(client, block) {
    this.client = client;
    this.block = block;
  }

  /** Drops the requests that still wait. */
  close() {
    this.#isClosed = true;
  }

  /** @param {Request[]} batch */
  answer(batch) {
    return Promise.all(batch.map(async ({ id, method, params }) => {
      // Not all wallets take a block's hash (EIP-1898).
      const numbered = params.map((one) => (isTable(one) && one.blockHash === this.block.hash ? this.block.number : one));
      try {
        return { jsonrpc: "2.0", id, result: (await (method === "eth_getLogs" ? this.#logs(/** @type {Filter} */ (params[0])) : this.#request(method, numbered))) ?? null };
      } catch (thrown) {
        const error = errorOf(thrown);
        if (!/revert/i.test(error.message)) this.failure = thrown;
        return { jsonrpc: "2.0", id, error };
      }
    }));
  }

  /** @param {string} method @param {unknown[]} params */
  async #request(method, params) {
    const key = JSON.stringify([method, params]);
    if (this.#results.has(key)) return this.#results.get(key);
    const result = Promise.resolve(this.#lanes.shift()).then(() => (this.#isClosed ? null : this.client.request(/** @type {never} */ ({ method, params }))));
    this.#lanes.push(result.catch(() => undefined));
    this.#results.set(key, await result);
    return result;
  }

  /** Searches a contract's logs, in smaller pages if the endpoint refuses. @param {Filter} filter */
  async #logs(filter) {
    const [first, end, pages] = [BigInt(filter.fromBlock), BigInt(filter.toBlock) + 1n, /** @type {unknown[]} */ ([])];
    for (let from = first, length = end - first; from < end; ) {
      const next = from + length < end ? from + length : end;
      try {
        pages.push(await this.#request("eth_getLogs", [{ ...filter, fromBlock: toHex(from), toBlock: toHex(next - 1n) }]));
        from = next;
      } catch (error) {
        length /= 2n;
        if (!filter.address || length * MAX_PAGES < end - first || /pruned/i.test(errorOf(error).message)) throw error;
      }
    }
    return pages.flat();
  }
}
