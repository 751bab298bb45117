// The operator's endpoint: anvil, plus scripted publications in old blocks. Anvil cannot hold a million real ones.

import { once } from "node:events";
import { createServer } from "node:http";
import { text } from "node:stream/consumers";
import { toQuantity } from "ethers";
import { PUBLISHED, publication, word } from "./workflows.mjs";

/** Publications in one block, and the most in an answer. */
const PER_BLOCK = 2000;
/** Blocks from one with publications to the next. */
const SPACING = 4;
/** Blocks after the last publication: more than an operator expects a reorganisation to replace. */
const FINAL_BLOCKS = 128;

/**
 * Serves these watchers as publications of this age. Returns the server and its URL.
 * @param {import("./network.mjs").Network} network
 * @param {import("./workflows.mjs").Watcher[]} watchers
 * @param {number} ageSeconds
 */
export async function serve(network, watchers, ageSeconds) {
  const { registry } = network;
  const real = await network.rpc("eth_getLogs", { address: registry, topics: [PUBLISHED], fromBlock: "0x0" });
  // The registry's first variable is its number of workflows.
  await network.rpc("anvil_setStorageAt", registry, `0x${word(0)}`, `0x${word(real.length + watchers.length)}`);
  const blockTimestamp = toQuantity(Math.floor(Date.now() / 1000) - ageSeconds);
  /** @type {{ blockNumber: string, blockHash: string, first: number }[]} */
  const blocks = [];
  const start = Number(real.at(-1).blockNumber) + 1;
  const end = start + SPACING * Math.ceil(watchers.length / PER_BLOCK) + FINAL_BLOCKS;
  const missing = end - Number(await network.rpc("eth_blockNumber"));
  if (missing > 0) await network.rpc("anvil_mine", toQuantity(missing), "0x0");
  for (let first = 0; first < watchers.length; first += PER_BLOCK) {
    const blockNumber = toQuantity(start + SPACING * blocks.length);
    blocks.push({
      blockNumber,
      blockHash: (await network.rpc("eth_getBlockByNumber", blockNumber, false)).hash,
      first,
    });
  }

  /** @param {string} body */
  async function answer(body) {
    const answered = await network.post(body);
    if (!body.includes(PUBLISHED)) return answered;
    const replies = JSON.parse(answered);
    for (const { id, params } of [JSON.parse(body)].flat()) {
      const reply = [replies].flat().find((one) => one.id === id);
      if (!JSON.stringify(params).includes(PUBLISHED) || !Array.isArray(reply.result)) continue;
      const [from, to] = [Number(params[0].fromBlock), Number(params[0].toBlock)];
      const [block, other] = blocks.filter(
        ({ blockNumber }) => from <= Number(blockNumber) && Number(blockNumber) <= to,
      );
      if (other) {
        Object.assign(reply, {
          result: undefined,
          error: { code: -32005, message: `query returned more than ${PER_BLOCK} results` },
        });
      } else if (block) {
        const { first, ...position } = block;
        const common = {
          ...position,
          address: registry,
          blockTimestamp,
          transactionHash: block.blockHash,
          transactionIndex: "0x0",
          removed: false,
        };
        watchers.slice(first, first + PER_BLOCK).forEach((watcher, index) => {
          reply.result.push({
            ...common,
            ...publication(real.length + 1 + first + index, watcher),
            logIndex: `0x${index.toString(16)}`,
          });
        });
      }
    }
    return JSON.stringify(replies);
  }

  const server = createServer((request, response) => {
    text(request)
      .then(answer)
      .then(
        (body) => response.end(body),
        () => response.destroy(),
      );
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return { server, url: `http://127.0.0.1:${/** @type {import("node:net").AddressInfo} */ (server.address()).port}` };
}
