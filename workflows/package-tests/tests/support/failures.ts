// An endpoint that fails one chosen request, in front of an anvil whose blocks only the test makes.
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { json } from "node:stream/consumers";
import { setTimeout } from "node:timers/promises";
import { toHex } from "viem";

export type Request = { id?: number; method: string; params?: unknown[] };
type Answer = { result?: unknown; error?: unknown };
type Head = { number: string; hash: string; timestamp: string };

const FAILURE: Answer = { error: { code: -32603, message: "internal error" } };
/** Views accept a newest block that is this far from the clock. */
const TOLERANCE_SECONDS = 120;
/** A block this far ahead makes runs overdue, and lasts for a whole sweep. */
const LEAD_SECONDS = TOLERANCE_SECONDS - 5;

export async function failingEndpoint(upstream: string) {
  const answers = new Map<string, Promise<Answer>>();
  let seen = new Set<string>();
  let fails = (_key: string) => false;

  async function forward(method: string, params: unknown[] = []): Promise<Answer> {
    const body = JSON.stringify({ jsonrpc: "2.0", id: 1, method, params });
    return (await fetch(upstream, { method: "POST", headers: { "content-type": "application/json" }, body })).json();
  }

  async function answer({ id, method, params = [] }: Request) {
    const key = `${method} ${JSON.stringify(params)}`;
    seen.add(key);
    if (!answers.has(key))
      answers.set(
        key,
        forward(method, params).catch(() => FAILURE),
      );
    return { ...(fails(key) ? FAILURE : await answers.get(key)), jsonrpc: "2.0", id };
  }

  const server = createServer(async (request, response) => {
    const body = (await json(request).catch(() => [])) as Request | Request[];
    const answered = await (Array.isArray(body) ? Promise.all(body.map(answer)) : answer(body));
    response.setHeader("content-type", "application/json").end(JSON.stringify(answered));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");

  /** Makes a block, and forgets the answers about the previous one. */
  async function mine() {
    const head = (await forward("eth_getBlockByNumber", ["latest", false])).result as Head;
    await forward("evm_mine", [Math.max(Number(head.timestamp), Math.floor(Date.now() / 1000) + LEAD_SECONDS)]);
    answers.clear();
  }

  /** Serves an old block as the newest, and waits until views must notice that. */
  async function stallAt(number: bigint) {
    const old = forward("eth_getBlockByNumber", [toHex(number), false]);
    answers.set('eth_getBlockByNumber ["latest",false]', old);
    const { timestamp } = (await old).result as Head;
    await setTimeout(Math.max(0, (Number(timestamp) + TOLERANCE_SECONDS + 2) * 1000 - Date.now()));
  }

  /** Looks while the selected requests fail. Each is named by its method and parameters. */
  async function during<T>(selected: (key: string) => boolean, look: () => Promise<T>) {
    const outer = { seen, fails };
    seen = new Set();
    fails = selected;
    try {
      return { result: await look(), requests: [...seen] };
    } finally {
      ({ seen, fails } = outer);
    }
  }

  /** Looks once for each distinct request that is selected, which then fails. Returns those that lead to a result that is not accepted. */
  async function sweep<T>(look: () => Promise<T>, accepts: (result: T) => boolean, selects = (_key: string) => true) {
    const { result: usual, requests } = await during(() => false, look);
    const wrong: { request: string; result: T }[] = [];
    let failed = 0;
    for (const request of requests.filter(selects)) {
      const { result, requests: repeated } = await during((key) => key === request, look);
      if (repeated.includes(request)) failed += 1;
      if (!accepts(result)) wrong.push({ request: request.slice(0, 300), result });
    }
    return { usual, wrong, failed };
  }

  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return { url, answer, mine, stallAt, during, sweep, stop: () => server.close().closeAllConnections() };
}
