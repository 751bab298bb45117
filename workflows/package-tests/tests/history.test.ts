// Old workflows, and endpoints that serve only a part of their history.
import * as actions from "@ditto/workflow/actions";
import { concat, createWalletClient, custom, keccak256, stringToHex, toHex } from "viem";
import { afterAll, expect, test, vi } from "vitest";
import { connect, copyChain } from "./support/devnet";
import { unlimited } from "./support/limits";

const DAY = 86_400;
const chain = await copyChain();
afterAll(chain.stop);
const devnet = await connect(chain.file);
const { network } = devnet;
const word = (value) => toHex(BigInt(value), { size: 32 });
const noLogs = (method: string) => method === "eth_getLogs";

async function published(name: string, triggers: object[]) {
  const { account, client } = await devnet.user(name);
  const target = `0x${"e5".repeat(20)}`;
  const policy = { max_fee_per_gas: "100 gwei", max_value: 9, allow: [{ target, max_value: 9 }] };
  const manifest = unlimited({ name, account, triggers, steps: [{ target, abi: "", value: 5 }], policy });
  const { id } = await actions.publishWorkflow(client, { network, manifest });

  /** A client that counts what it reads, and refuses some requests. */
  function endpoint(refuses: (method: string, first) => boolean = () => false) {
    const seen = { methods: [] as string[], bytes: 0 };
    async function request({ method, params }) {
      seen.methods.push(method);
      if (refuses(method, params?.[0])) throw { code: -32602, message: "not on this plan" };
      const answer = await client.request({ method, params } as never);
      seen.bytes += JSON.stringify(answer).length;
      return answer;
    }
    return Object.assign(createWalletClient({ transport: custom({ request }) }), { seen });
  }

  /** Writes the module's storage as `SpentOccurrences.add` does. The contract's own `spentWords` reads it. */
  async function spend(code: bigint) {
    const address = network.validatorModule;
    const slotOf = (mapping: number, key: bigint) =>
      keccak256(concat([word(account), keccak256(concat([word(key), word(mapping)]))]));
    const load = async (slot) => BigInt((await client.getStorageAt({ address, slot })) ?? 0);
    const store = (index, value: bigint) => client.setStorageAt({ address, index, value: word(value) });
    const number = (id << 64n) | code;
    const span = number >> 23n;
    const entry = BigInt.asUintN(23, number);
    const head = await load(slotOf(6, span));
    const bitmap = slotOf(5, number >> 8n);
    if (head !== 0n && entry < BigInt.asUintN(23, head) + 64n)
      return store(bitmap, (await load(bitmap)) | (1n << (number % 256n)));
    const length = (head >> 230n) + 1n;
    const page = (length << 230n) | BigInt.asUintN(230, (head << 23n) | entry);
    await store(slotOf(6, span), page);
    if (length % 10n === 0n) await store(slotOf(7, (span << 23n) | (length / 10n - 1n)), page);
  }

  /** Returns the slot afterwards. */
  async function wait(seconds: number) {
    await client.increaseTime({ seconds });
    await client.mine({ blocks: 1 });
    return ((await client.getBlock()).timestamp - BigInt(network.genesisSeconds)) / BigInt(network.slotSeconds);
  }

  /** At the chain's time, because nothing is assessed on a chain that is far from the clock. */
  async function list(through) {
    vi.setSystemTime(Number((await client.getBlock()).timestamp) * 1000);
    const [listed] = await actions.listWorkflows(through, { network, account }).finally(() => vi.useRealTimers());
    return listed;
  }

  const edit = (through, changes: object) =>
    actions.preparePublish(through, { network, manifest: { ...manifest, ...changes }, accept: ["edit_drops_work"] });
  return { id, account, client, endpoint, spend, wait, list, edit };
}

test("frequent runs are all found, whichever reads the endpoint allows", async () => {
  const { endpoint, spend, wait, list } = await published("frequent", [{ every: 70 }]);
  const first = await wait(60);
  await wait(60_000 * network.slotSeconds);
  let runs = 0;
  for (const [slots, total] of [
    [2_000, 12],
    [130, 200],
  ]) {
    const start = first + BigInt(2_000 * runs);
    for (let run = 0; runs < total; run++, runs++) await spend(start + BigInt(run * slots));
    for (const refuses of [
      undefined,
      (method) => method === "eth_getStorageAt",
      (method, call) => method === "eth_call" && !call.to,
    ]) {
      expect(await list(endpoint(refuses))).toMatchObject({ successes: total });
    }
  }
});

test("the same runs cost at most twice as much over 180 days as over one", async () => {
  async function cost(days: number) {
    const { endpoint, spend, wait, list, edit } = await published(`${days} days`, [{ every: 5 }]);
    for (let run = 0; run < 24; run++) {
      const slot = await wait((days * DAY) / 48);
      // The second is too close to be listed, and the third is a late retry.
      for (const offset of [0n, 63n, -300n]) await spend(slot + offset);
    }
    await wait((days * DAY) / 2);
    const listing = endpoint();
    const editing = endpoint();
    expect(await list(listing)).toMatchObject({ successes: 72 });
    await edit(editing, { count: 99 });
    return [listing, editing].flatMap(({ seen }) => [seen.methods.length, seen.bytes]);
  }
  const young = await cost(1);
  for (const [index, old] of (await cost(180)).entries()) expect(old).toBeLessThanOrEqual(2 * young[index]);
});

test("stopping searches no logs", async () => {
  const { id, account, endpoint } = await published("stopped", [{ every: 5 }]);
  const through = endpoint();
  await actions.preparePause(through, { network, id });
  await actions.prepareRevoke(through, { network, account });
  expect((await actions.prepareCancel(through, { network, id })).calls).toHaveLength(2);
  expect(through.seen.methods).not.toContain("eth_getLogs");
});

test("events that cannot be searched are unknown, and those that were found count", async () => {
  const address = `0x${"e6".repeat(20)}` as const;
  const { client, endpoint, wait, list } = await published("events", [
    { event: { signature: "Due()", contractAddress: address, chainId: 31337 } },
  ]);
  await client.setCode({ address, bytecode: `0x7f${keccak256(stringToHex("Due()")).slice(2)}5f5fa1` });
  await client.mine({ blocks: 30, interval: 1 });
  const oldest = Number((await client.getBlock()).number) - 10;
  const recent = endpoint((method, filter) => noLogs(method) && Number(filter.fromBlock) < oldest);
  const unknown = expect.stringContaining("unknown which events wait");
  /** Without old logs, the search for expired events may be incomplete too. */
  async function listRecent() {
    const { failing, hindrances } = await list(recent);
    return { failing, hindrances: hindrances.filter((text) => !text.includes("gave up is not fully known")) };
  }
  expect(await list(client)).toMatchObject({ failing: false, hindrances: [] });
  expect(await listRecent()).toEqual({ failing: false, hindrances: [unknown] });
  await client.waitForTransactionReceipt({ hash: await client.sendTransaction({ to: address }) });
  await wait(3_600);
  expect(await listRecent()).toEqual({ failing: true, hindrances: [expect.stringContaining("did not run")] });
});

test("an edit cannot restart a list whose progress is unknown", async () => {
  const { endpoint, spend, wait, list, edit } = await published("list", [{ every: 500 }]);
  // The number of an operation that left items.
  await spend((1n << 63n) | ((await wait(1_000)) << 1n) | 1n);
  await wait(60);
  const through = endpoint(noLogs);
  const rescheduled = { triggers: [{ every: 499 }] };
  expect((await list(through)).hindrances.join()).toContain("unknown whether its last run has finished");
  await expect(edit(through, rescheduled)).rejects.toThrow("whether its last run has finished");
  await edit(through, { count: 9 });
  await wait(9 * DAY);
  await edit(through, rescheduled);
});
