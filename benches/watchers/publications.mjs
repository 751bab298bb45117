// Scripted publications in old blocks, which the proxy adds to the chain's logs. Anvil cannot hold a million real ones.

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
 * Mines the blocks for this many publications. Call it while the state is small: anvil copies that for each block.
 * @param {import("./network.mjs").Network} network
 * @param {number} count
 */
export async function mineBlocks(network, count) {
  // One more block holds the workflows that act.
  const blocks = Math.ceil(count / PER_BLOCK) + 1;
  await network.rpc("anvil_mine", toQuantity(SPACING * blocks + FINAL_BLOCKS), "0x0");
}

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
  for (let first = 0; first < watchers.length; first += PER_BLOCK) {
    const blockNumber = toQuantity(start + SPACING * blocks.length);
    blocks.push({
      blockNumber,
      blockHash: (await network.rpc("eth_getBlockByNumber", blockNumber, false)).hash,
      first,
    });
  }

  /** @param {{ fromBlock: string, toBlock: string }} filter */
  function answer({ fromBlock, toBlock }) {
    const [block, other] = blocks.filter(
      ({ blockNumber }) => Number(fromBlock) <= Number(blockNumber) && Number(blockNumber) <= Number(toBlock),
    );
    if (other) return { error: { code: -32005, message: `query returned more than ${PER_BLOCK} results` } };
    if (!block) return { result: [] };
    const { first, ...position } = block;
    const common = {
      ...position,
      address: registry,
      blockTimestamp,
      transactionHash: block.blockHash,
      transactionIndex: "0x0",
      removed: false,
    };
    const result = watchers.slice(first, first + PER_BLOCK).map((watcher, index) => ({
      ...common,
      ...publication(real.length + 1 + first + index, watcher),
      logIndex: `0x${index.toString(16)}`,
    }));
    return { result };
  }

  const server = createServer(async (request, response) => {
    const { id, params } = JSON.parse(await text(request));
    response.end(JSON.stringify({ jsonrpc: "2.0", id, ...answer(params[0]) }));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return { server, url: `http://127.0.0.1:${/** @type {import("node:net").AddressInfo} */ (server.address()).port}` };
}
