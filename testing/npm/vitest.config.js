// Without isolation, each worker loads viem once. The tests with a network mostly wait for slots.
export default { test: { isolate: false, maxWorkers: 2, testTimeout: 300_000, hookTimeout: 300_000 } };
