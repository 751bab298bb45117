// Counts the requests of plans: against release 0.3's package, and as the network ages.
import { cpSync } from "node:fs";
import * as actions from "@ditto/workflow/actions";
import { createWalletClient, custom, toHex } from "viem";
import { expect, test } from "vitest";
import { directory, root } from "./support/commands";
import { connect, copyChain, forThirdRelease } from "./support/devnet";

const DAY = 86_400;
const live = await connect();
const { network } = live;
const { account, client } = await live.user("requests");
const paying = (recipient: number, more = {}) => {
  const target = toHex(recipient * 2 ** 32, { size: 20 });
  const policy = { max_fee_per_gas: "100 gwei", max_value: 9, allow: [{ target, max_value: 9 }] };
  return {
    network,
    manifest: {
      name: `to ${recipient}`,
      account,
      triggers: [{ every: 1 }],
      interval: 400 * DAY,
      steps: [{ target, abi: "", value: 5 }],
      policy,
      ...more,
    },
  };
};
const { id } = await actions.publishWorkflow(client, paying(0xe1));
const released: typeof actions = await (() => {
  const dir = directory();
  cpSync(`${root}/tests/released/9e081520/state/workflow/sdk`, dir, { recursive: true });
  return import(`${dir}/actions/index.js`);
})();
const through = (request) => createWalletClient({ transport: custom({ request }, { retryCount: 0 }) });
const hasRun = () =>
  expect
    .poll(() => client.getBalance({ address: toHex(0xe1 * 2 ** 32, { size: 20 }) }), {
      timeout: 100_000,
      interval: 500,
    })
    .toBe(5n);

/** Answers all waiting requests together, whenever no more arrive, and counts how often. */
async function roundTrips(act: (client) => Promise<unknown>, node = client) {
  const QUIET_MS = 100;
  const waiting: { answer: Promise<unknown>; resolve(answer: unknown): void }[] = [];
  let rounds = 0;
  let timer: ReturnType<typeof setTimeout>;
  async function release() {
    await Promise.allSettled(waiting.map(({ answer }) => answer));
    if (waiting.length > 0) rounds++;
    for (const { answer, resolve } of waiting.splice(0)) resolve(answer);
  }
  await act(
    through(
      (request) =>
        new Promise((resolve) => {
          const answer = node.request(request);
          answer.catch(() => undefined);
          waiting.push({ answer, resolve });
          clearTimeout(timer);
          timer = setTimeout(release, QUIET_MS);
        }),
    ),
  );
  return rounds;
}

test.each(
  Object.entries({
    "another payment": (of, client, network) => of.preparePublish(client, { ...paying(0xe2), network }),
    "a script": (of, client, network) =>
      of.preparePublish(client, {
        ...paying(0xe3, {
          steps: undefined,
          policy: {
            max_fee_per_gas: "100 gwei",
            max_fees_per_day: "1 ether",
            allow: [{ target: toHex(0xe3 * 2 ** 32, { size: 20 }) }],
          },
        }),
        network,
        code: "export default { run() {} };",
      }),
    "an edit": (of, client, network) => of.preparePublish(client, { ...paying(0xe1, { count: 9 }), network }),
    "no change": (of, client, network) => of.preparePublish(client, { ...paying(0xe1), network }),
    "a pause": (of, client, network) => of.preparePause(client, { network, id }),
    "a cancellation": (of, client, network) => of.prepareCancel(client, { network, id }),
  }),
)("the plan for %s takes no more round trips than with 0.3", async (_, plan) => {
  await hasRun();
  expect(await roundTrips((client) => plan(actions, client, network))).toBeLessThanOrEqual(
    await roundTrips((client) => plan(released, client, forThirdRelease(network))),
  );
});

test("a list of 6 or 60 workflows takes at most 20 round trips", async ({ onTestFinished }) => {
  const chain = await copyChain();
  onTestFinished(chain.stop);
  const user = await (await connect(chain.file)).user("listed");
  const list = (endpoint) => actions.listWorkflows(endpoint, { network, account: user.account });
  for (let count = 1; count <= 60; count++) {
    await actions.publishWorkflow(user.client, paying(0x100 + count, { account: user.account }));
    if (count === 6 || count === 60) expect(await roundTrips(list, user.client)).toBeLessThanOrEqual(20);
  }
});

test("a plan dates the first run after an inherited interval", async () => {
  await hasRun();
  const { firstRun = 0, permits } = await actions.preparePublish(client, paying(0xe1, { count: 9 }));
  expect(Math.round((firstRun - Number((await client.getBlock()).timestamp)) / DAY)).toBe(400);
  expect(permits.join()).toContain(new Date(firstRun * 1000).toISOString().slice(0, 10));
});

test("requests do not grow with the network's age", async ({ onTestFinished }) => {
  const chain = await copyChain();
  onTestFinished(chain.stop);
  const user = await (await connect(chain.file)).user("aged");
  const own = await actions.publishWorkflow(user.client, paying(0xe4, { account: user.account }));
  async function requestsAfter(days: number) {
    // The endpoint shows the chain with this many empty blocks before it, and searches 10,000 blocks at a time.
    const shift = (days * DAY) / 2;
    const down = (value) =>
      typeof value === "string" && /^0x\w{1,7}$/.test(value) ? toHex(Math.max(0, Number(value) - shift)) : value;
    let requests = 0;
    const endpoint = through(async ({ method, params = [] }) => {
      requests++;
      const [filter] = params;
      const isRange = method === "eth_getLogs" && filter.fromBlock;
      if (isRange && filter.toBlock - filter.fromBlock > 10_000)
        throw { code: -32005, message: "the range is too large" };
      const asked = isRange
        ? [{ ...filter, fromBlock: down(filter.fromBlock), toBlock: down(filter.toBlock) }]
        : params.map(down);
      const answer = await user.client.request({ method, params: asked } as never);
      return JSON.parse(JSON.stringify(answer), (key, value) =>
        ["number", "blockNumber"].includes(key) ? toHex(Number(value) + shift) : value,
      );
    });
    const aged = { ...network, genesisSeconds: network.genesisSeconds - days * DAY };
    expect(await actions.listWorkflows(endpoint, { network: aged, account: user.account })).toMatchObject([
      { id: own.id },
    ]);
    expect(
      (await actions.preparePublish(endpoint, { ...paying(0xe4, { account: user.account, count: 2 }), network: aged }))
        .permits,
    ).toContain(`This replaces workflow ${own.id}.`);
    await actions.prepareCancel(endpoint, { network: aged, id: own.id });
    return requests;
  }
  expect(await requestsAfter(900)).toBeLessThanOrEqual(await requestsAfter(90));
});

test("an endpoint with small pages finds an old publication and its run", async () => {
  await hasRun();
  // The endpoint shows a million empty blocks after the real ones, one each second.
  const head = await client.request({ method: "eth_getBlockByNumber", params: ["latest", false] });
  const last = Number(head?.number);
  const real = (value) =>
    typeof value === "string" && /^0x\w{1,7}$/.test(value) ? toHex(Math.min(Number(value), last)) : value;
  async function read(pageBlocks: number, maxSearches = 30) {
    let searches = 0;
    const endpoint = through(async ({ method, params = [] }) => {
      const [first] = params;
      const ahead = first === "latest" ? 1_000_000 : Number(first) - last;
      if (method === "eth_getBlockByNumber" && ahead > 0)
        return { ...head, number: toHex(last + ahead), timestamp: toHex(Number(head?.timestamp) + ahead) };
      if (method !== "eth_getLogs" || first.blockHash)
        return client.request({ method, params: params.map(real) } as never);
      searches++;
      if (first.toBlock - first.fromBlock > pageBlocks) throw { code: -32005, message: "the range is too large" };
      return Number(first.fromBlock) > last
        ? []
        : client.request({ method, params: [{ ...first, toBlock: real(first.toBlock) }] });
    });
    const [{ history }] = await actions.listWorkflows(endpoint, { network, account });
    const { calls } = await actions.preparePublish(endpoint, {
      ...paying(0xe1, { count: 9 }),
      accept: ["edit_drops_work"],
    });
    expect(history).toMatchObject([{ outcome: "succeeded" }]);
    expect(searches).toBeLessThan(maxSearches);
    return calls;
  }
  const calls = await read(Number.POSITIVE_INFINITY);
  expect(await read(10_000)).toEqual(calls);
  expect(await read(9, 60)).toEqual(calls);
});
