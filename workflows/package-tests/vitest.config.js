// Without isolation, each worker loads viem once.
const shared = { isolate: false, testTimeout: 300_000, hookTimeout: 300_000 };

export default {
  test: {
    maxWorkers: 2,
    projects: [
      {
        test: {
          ...shared,
          name: "network",
          include: [
            "tests/{actions,agreement,anvil,command,dapp,delays,engine,examples,funds,grants,history,losses,manifests,order,programs,released,requests,size}.test.ts",
          ],
          globalSetup: "tests/support/setup.ts",
        },
      },
      { test: { ...shared, name: "failures", include: ["tests/{views,vault-views}.test.ts"] } },
      {
        test: {
          ...shared,
          name: "offline",
          include: ["tests/{harness,project,throttle}.test.ts", "examples/*/*.test.ts"],
        },
      },
    ],
  },
};
