// The six examples on a network of real processes. Their scripts and policies are unchanged, apart from addresses.
import { spawn } from "node:child_process";
import { readFileSync } from "node:fs";
import { resolve } from "node:path";
import { type Manifest, listWorkflows, publishWorkflow } from "@ditto/workflow/actions";
import { parse, stringify } from "smol-toml";
import { type Address, type Hex, hexToString, parseAbi, parseEther, parseUnits } from "viem";
import { expect, inject, onTestFinished, test } from "vitest";
import { directory, stop, workflow, workflowJson } from "./support/commands";
import { connect } from "./support/devnet";
import { signers, startHermes } from "./support/hermes";
import { type Contract, deployProtocols } from "./support/protocols";

const dollars = (amount: string) => parseUnits(amount, 6);
const placeholder = (digit: number): Address => `0x${`${digit}`.repeat(40)}`;
const eventually = <T>(read: () => Promise<T>) => expect.poll(read, { timeout: 100_000, interval: 500 });
const BTC = "0xe62df6c8b4a85fe1a67db44dc12de5db330f7ac66b72dc658afedf0f4a415b43";

test("the examples trade on Uniswap, repay on Aave, pay salaries and post Pyth's prices", async () => {
  const devnet = await connect();
  const { network } = devnet;
  const { me, send, read, mined, weth, usdc, router, feed, pool, oracle, pyth, movePrice } = await deployProtocols(
    await devnet.wallet("protocols"),
    3000,
  );
  // A health factor of 10 × 3,000 × 0.8 / 17,000 = 1.41.
  await send(pool, "supply", weth.address, parseEther("10"), me, 0);
  await send(pool, "borrow", usdc.address, dollars("17000"), 2, 0, me);
  await mined();
  const addresses = {
    "0xA0b86991c6218b36c1d19D4a2e9Eb0cE3606eB48": usdc.address,
    "0xC02aaA39b223FE8D0A0e5C4F27eAD9083C756Cc2": weth.address,
    "0xE592427A0AEce92De3Edee1F18E0157C05861564": router.address,
    "0x5f4eC3Df9cbd43714FE2740f5E3616155c5b8419": feed.address,
    "0x87870Bca3F3fD6335C3F4ce8392D69350B4fA4E2": pool.address,
    "0x54586bE62E3c3580375aE3723C145253060Ca0C2": oracle.address,
    "0x72E95b8931767C79bA4EeE721354d6E99a61D004": (
      await read<{ variableDebtTokenAddress: Address }>(pool, "getReserveData", usdc.address)
    ).variableDebtTokenAddress,
    [placeholder(2)]: me,
    [placeholder(5)]: pyth.address,
  };

  /** Publishes an example for an account of its own. */
  async function publish(name: string, by: "command" | "dapp", [token, funds]: [Contract, bigint], changes = {}) {
    const { client, account, key } = await devnet.user(name);
    await send(token, "transfer", account, funds);
    const written = readFileSync(`examples/${name}/workflow.toml`, "utf8")
      .replaceAll(placeholder(1), account)
      .replaceAll("chainId = 1", `chainId = ${network.chainId}`);
    const local = parse(written.replace(/0x\w+/g, (address) => addresses[address] ?? address));
    const manifest = {
      ...local,
      ...changes,
      ...devnet.tables,
      code: resolve(`examples/${name}/workflow.ts`),
    } as unknown as Manifest;
    const dir = directory({ "workflow.toml": stringify(manifest) });
    if (by === "command") await workflow(dir, "publish", "--key", key, "--yes");
    else
      await publishWorkflow(client, {
        network,
        manifest,
        code: readFileSync(resolve(dir, (await workflowJson(dir, "build")).file), "utf8"),
      });
    onTestFinished(async ({ task }) => {
      if (task.result?.state === "fail")
        console.log(await workflow(dir, "status", name, "--operator", inject("devnet").operator).catch(String));
    });
    return {
      dir,
      account,
      has: (asset: Contract) => read(asset, "balanceOf", account),
      status: async () => (await listWorkflows(client, { network, account }))[0],
    };
  }

  // Their own schedules are days away.
  const onceNow = { triggers: [{ every: 1 }], count: 1 };
  const all = await Promise.all([
    publish("dca", "dapp", [usdc, dollars("1000")], onceNow),
    publish("payroll", "command", [usdc, dollars("20000")], onceNow),
    publish("stop-loss", "command", [weth, parseEther("3")]),
    publish("trailing-stop", "dapp", [weth, parseEther("3")]),
    publish("aave-rescue", "command", [usdc, dollars("10000")]),
    publish("pyth-update", "dapp", [usdc, 0n], {
      feeds: { price: { pyth: BTC, signers, threshold: 3, every_seconds: 4 } },
    }),
  ]);
  const [dca, payroll, stopLoss, trailing, rescue, updater] = all;
  let bitcoinRises = Infinity;
  const hermes = await startHermes((time) => parseUnits(time < bitcoinRises ? "95000" : "96000", 8));
  const relay = spawn(
    "ditto-operator",
    ["workflow", "feed", "price", "--url", hermes, "--operator", inject("devnet").operator],
    { cwd: updater.dir, stdio: ["ignore", "ignore", "inherit"] },
  );
  onTestFinished(() => stop(relay));

  const registry = {
    address: network.registry as Address,
    abi: parseAbi(["function stateOf(address, address) view returns (bytes)"]),
  };
  const { sessionKey } = await trailing.status();
  const savedHigh = async () => hexToString(await read<Hex>(registry, "stateOf", trailing.account, sessionKey));
  const bitcoin = async () => (await read<{ price: bigint }>(pyth, "getPriceUnsafe", BTC)).price;

  await eventually(() => dca.has(usdc)).toBe(dollars("900"));
  await eventually(() => payroll.has(usdc)).toBe(dollars("11999.50"));
  await eventually(savedHigh).toBe('{"high":"300000000000n"}');

  await movePrice(3300);
  await eventually(savedHigh).toBe('{"high":"330000000000n"}');
  await eventually(bitcoin).toBe(parseUnits("95000", 8));
  bitcoinRises = Date.now() / 1000;

  // Only the new high makes this a fall of 10 %.
  await movePrice(2900);
  await eventually(() => trailing.has(weth)).toBe(parseEther("2"));
  expect([await savedHigh(), await stopLoss.has(weth), await rescue.has(usdc)]).toEqual([
    "",
    parseEther("3"),
    dollars("10000"),
  ]);

  await movePrice(2400);
  await eventually(() => stopLoss.has(weth)).toBe(parseEther("2"));
  // 10 × 2,400 × 0.8 / 1.5 = 12,800 may remain.
  await eventually(async () => Number(await rescue.has(usdc)) / 1e6).toBeCloseTo(10_000 - 4200, 4);
  await eventually(bitcoin).toBe(parseUnits("96000", 8));

  // Each swap got the price of its time, less the pool's 0.05 %.
  expect(Number(await dca.has(weth)) / 1e18).toBeCloseTo(99.95 / 3000, 6);
  expect(Number(await trailing.has(usdc)) / 1e6).toBeCloseTo(2900 * 0.9995, 1);
  expect(Number(await stopLoss.has(usdc)) / 1e6).toBeCloseTo(2400 * 0.9995, 1);
  expect(Number((await read<bigint[]>(pool, "getUserAccountData", me))[5]) / 1e18).toBeCloseTo(1.5, 6);
  expect([await read(usdc, "balanceOf", placeholder(3)), await read(usdc, "balanceOf", placeholder(4))]).toEqual([
    dollars("4200.50"),
    dollars("3800"),
  ]);
  for (const { account } of all)
    for (const token of [usdc, weth])
      for (const spender of [router, pool]) expect(await read(token, "allowance", account, spender.address)).toBe(0n);
  const page = await (await fetch(`${inject("devnet").operator}/account/${stopLoss.account}`)).text();
  expect(page).toMatch(
    /2 WETH.*as soon as the price at \S+ is below 2,500, at most every day\. It can swap WETH for USDC\./s,
  );
  const statuses = await Promise.all(all.map(({ status }) => status()));
  expect(statuses.map(({ state, successes }) => `${state} ${successes}`)).toEqual([
    "done 1",
    "done 1",
    "active 1",
    "done 1",
    "active 1",
    "active 2",
  ]);
});
