// How the package treats an endpoint's refusals.
import { createClient, custom, zeroHash } from "viem";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { Endpoint } from "../node_modules/@ditto/workflow/engine/endpoint.js";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const reads = Array.from({ length: 100 }, (_, id) => ({ id, method: "eth_getBalance", params: [id] }));

async function answers(request, batch: object[]) {
  const answered = new Endpoint(createClient({ transport: custom({ request }) }), {
    number: "0x1",
    hash: zeroHash,
  }).answer(batch);
  await vi.runAllTimersAsync();
  return answered;
}

test.each([
  { code: 429, message: "Your app has exceeded its compute units per second capacity." },
  { code: -32005, message: "Too Many Requests" },
  { code: -32016, message: "over rate limit" },
])("requests wait at a rate limit: $message", async (error) => {
  const served: number[] = [];
  const request = vi.fn(async () => {
    if (served.filter((time) => time > Date.now() - 1000).length >= 10) throw error;
    served.push(Date.now());
    return "0x1";
  });
  expect(await answers(request, reads)).toMatchObject(reads.map(({ id }) => ({ id, result: "0x1" })));
  expect(request.mock.calls.length).toBeLessThan(2.5 * reads.length);
});

test("an exhausted quota ends in an error", async () => {
  const request = vi.fn().mockRejectedValue({ code: 429, message: "capacity exceeded" });
  expect(await answers(request, reads)).toMatchObject(reads.map(() => ({ error: { code: 429 } })));
  expect(request.mock.calls.length).toBeLessThan(2.5 * reads.length);
});

test("a refused search is left to the engine", async () => {
  const error = { code: -32005, message: "query returned more than 10000 results" };
  const request = vi.fn().mockRejectedValue(error);
  expect(
    await answers(request, [{ id: 1, method: "eth_getLogs", params: [{ fromBlock: "0x1", toBlock: "0x9" }] }]),
  ).toMatchObject([{ error }]);
  expect(request).toHaveBeenCalledOnce();
});
