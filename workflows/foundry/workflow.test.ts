import { spawn } from "node:child_process";
import { runOnAnvil } from "@ditto/workflow/testing";
import { type Hex, createTestClient, getContractAddress, http, parseEther, publicActions, walletActions } from "viem";
import { foundry } from "viem/chains";
import { expect, onTestFinished, test, vi } from "vitest";
// `npm test` removes this file first, because npm's `forge` exits with 0 even if the contract does not compile.
import { abi, bytecode } from "./out/Stipend.sol/Stipend.json";

vi.setConfig({ testTimeout: 240_000 });

const MONTH = 30 * 86_400;
const recipient = "0x00000000000000000000000000000000000A11cE";

/** Starts an anvil for one test. With FORK_URL in the environment, it is a fork. */
function startAnvil(): Promise<string> {
  const fork = process.env.FORK_URL ? ["--fork-url", process.env.FORK_URL] : [];
  const anvil = spawn("anvil", ["--port=0", "--chain-id=31337", ...fork], { stdio: ["ignore", "pipe", "inherit"] });
  onTestFinished(() => void anvil.kill());
  return new Promise((resolve, reject) => {
    anvil.on("error", reject).on("exit", () => reject(new Error("anvil did not start")));
    anvil.stdout.on("data", (text) => {
      const host = /Listening on (\S+)/.exec(text)?.[1];
      if (host) resolve(`http://${host}`);
    });
  });
}

/** Deploys a stipend with this much ether. */
async function setUp(ether: string) {
  const rpc = await startAnvil();
  const client = createTestClient({ mode: "anvil", chain: foundry, transport: http(rpc) })
    .extend(publicActions)
    .extend(walletActions);
  const [account] = await client.getAddresses();
  const stipend = getContractAddress({
    from: account,
    nonce: BigInt(await client.getTransactionCount({ address: account })),
  });
  await client.deployContract({
    account,
    abi,
    bytecode: bytecode.object as Hex,
    args: [recipient],
    value: parseEther(ether),
  });
  await client.mine({ blocks: 1 });
  await client.setBalance({ address: recipient, value: 0n });
  // On a fork, the contract has another address than in workflow.toml.
  const set = { "args.stipend": stipend };
  return { client, run: () => runOnAnvil(new URL(".", import.meta.url), { rpc, set }) };
}

test("pays once a month, for a year", async () => {
  const { client, run } = await setUp("12");
  for (let month = 1; month <= 12; month++) {
    expect((await run()).outcome).toBe("nothing_to_do");
    await client.increaseTime({ seconds: MONTH });
    expect((await run()).outcome).toBe("executed");
    expect(await client.getBalance({ address: recipient })).toBe(parseEther(`${month}`));
  }
});

test("is refused while the contract lacks funds", async () => {
  const { client, run } = await setUp("0");
  await client.increaseTime({ seconds: MONTH });
  const { outcome, diagnostics } = await run();
  expect(outcome).toBe("refused");
  expect(diagnostics.at(-1)?.message).toContain("OutOfFunds(balance: 0, needed: 1000000000000000000)");
});
