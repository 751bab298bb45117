// Deploys Uniswap v3 and Aave v3 from their npm packages' bytecode. Prices come from Pyth's mock and its Chainlink adapter.
import { readFileSync, readdirSync } from "node:fs";
import { createRequire } from "node:module";
import {
  type Abi,
  type Address,
  type Hex,
  encodeDeployData,
  encodeFunctionData,
  getCreateAddress,
  maxUint256,
  parseEther,
  zeroAddress,
} from "viem";
import { root } from "./commands";
import { type Client, keyOf } from "./devnet";
import { signers } from "./hermes";

type Artifact = { abi: Abi; bytecode: Hex; linkReferences?: Record<string, Record<string, { start: number }[]>> };
export type Contract = { address: Address; abi: Abi };

const text = (path: string) => readFileSync(path, "utf8");
const files = ["@aave/core-v3", "@uniswap/v3-core", "@uniswap/v3-periphery"]
  .map((name) => `node_modules/${name}/artifacts`)
  .flatMap((dir) => readdirSync(dir, { recursive: true }).map((file) => `${dir}/${file}`));
const artifact = (name: string): Artifact =>
  JSON.parse(text(files.find((file) => file.endsWith(`/${name}.json`)) as string));

function pythArtifacts(): Artifact[] {
  const sdk = "@pythnetwork/pyth-sdk-solidity";
  const paths = {
    PythReceiver: "tests/support/PythReceiver.sol",
    PythAggregatorV3: `node_modules/${sdk}/PythAggregatorV3.sol`,
  };
  const input = {
    language: "Solidity",
    sources: Object.fromEntries(Object.values(paths).map((path) => [path, { content: text(path) }])),
    settings: {
      remappings: [`${sdk}=node_modules/${sdk}`],
      outputSelection: Object.fromEntries(
        Object.values(paths).map((path) => [path, { "*": ["abi", "evm.bytecode.object"] }]),
      ),
    },
  };
  const { contracts, errors } = JSON.parse(
    createRequire(`${root}/`)("solc").compile(JSON.stringify(input), {
      import: (path: string) => ({ contents: text(path) }),
    }),
  );
  if (!contracts) throw new Error(JSON.stringify(errors));
  return [
    {
      abi: JSON.parse(text(`node_modules/${sdk}/abis/MockPyth.json`)),
      bytecode: `0x${text(`node_modules/${sdk}/build/MockPyth_sol_MockPyth.bin`).trim()}`,
    },
    ...Object.entries(paths).map(
      ([name, path]): Artifact => ({
        abi: contracts[path][name].abi,
        bytecode: `0x${contracts[path][name].evm.bytecode.object}`,
      }),
    ),
  ];
}

/** Sends a fresh wallet's transactions without waiting for each block. */
function sender(client: Client) {
  const [pending, libraries] = [[] as [string, Hex][], new Map<string, Contract>()];
  let nonce = 0;
  async function post(what: string, request: { to?: Address; data: Hex; value?: bigint }) {
    pending.push([
      what,
      await client.sendTransaction({
        ...request,
        nonce: nonce++,
        gas: 8_000_000n,
        maxFeePerGas: 10n ** 11n,
        maxPriorityFeePerGas: 1n,
      }),
    ]);
  }
  async function mined() {
    for (const [what, hash] of pending.splice(0))
      if ((await client.waitForTransactionReceipt({ hash, checkReplacement: false })).status !== "success")
        throw new Error(`${what} reverted`);
  }
  async function deploy(source: string | Artifact, ...args: unknown[]): Promise<Contract> {
    let { abi, bytecode, linkReferences = {} } = typeof source === "string" ? artifact(source) : source;
    for (const [name, [{ start }]] of Object.values(linkReferences).flatMap(Object.entries)) {
      const library = libraries.get(name) ?? (await deploy(name));
      libraries.set(name, library);
      bytecode = bytecode.replaceAll(bytecode.slice(2 + 2 * start, 42 + 2 * start), library.address.slice(2)) as Hex;
    }
    const address = getCreateAddress({ from: client.account.address, nonce: BigInt(nonce) });
    await post(`deploying ${source}`, { data: encodeDeployData({ abi, bytecode, args }) });
    return { address, abi };
  }
  const pay = (value: bigint, { address, abi }: Contract, functionName: string, ...args: unknown[]) =>
    post(functionName, { to: address, value, data: encodeFunctionData({ abi, functionName, args }) });
  const read = <T = bigint>(contract: Contract, functionName: string, ...args: unknown[]) =>
    client.readContract({ ...contract, functionName, args }) as Promise<T>;
  return { me: client.account.address, deploy, pay, send: pay.bind(null, 0n), read, mined };
}

async function deployAave(
  { me, deploy, send, read, mined }: ReturnType<typeof sender>,
  weth: Contract,
  usdc: Contract,
  feed: Contract,
) {
  const provider = await deploy("PoolAddressesProvider", "test", me);
  await send(provider, "setACLAdmin", me);
  const roles = await deploy("ACLManager", provider.address);
  await send(provider, "setACLManager", roles.address);
  await send(roles, "addPoolAdmin", me);
  const dollar = await deploy("MockAggregator", 10n ** 8n);
  const oracle = await deploy(
    "AaveOracle",
    provider.address,
    [weth.address, usdc.address],
    [feed.address, dollar.address],
    zeroAddress,
    zeroAddress,
    10n ** 8n,
  );
  await send(provider, "setPriceOracle", oracle.address);
  const [pool, configurator] = [await deploy("Pool", provider.address), await deploy("PoolConfigurator")];
  await send(provider, "setPoolImpl", pool.address);
  await send(provider, "setPoolConfiguratorImpl", configurator.address);
  await mined();
  [pool.address, configurator.address] = [
    await read<Address>(provider, "getPool"),
    await read<Address>(provider, "getPoolConfigurator"),
  ];
  const tokens = [];
  for (const name of ["AToken", "StableDebtToken", "VariableDebtToken"])
    tokens.push((await deploy(name, pool.address)).address);
  // Without interest, the repayment is exact.
  const rates = await deploy(
    "DefaultReserveInterestRateStrategy",
    provider.address,
    8n * 10n ** 26n,
    ...Array(8).fill(0n),
  );
  for (const [asset, decimals] of [
    [weth, 18],
    [usdc, 6],
  ] as const) {
    await send(configurator, "initReserves", [
      [...tokens, decimals, rates.address, asset.address, me, zeroAddress, ...Array(6).fill("name"), "0x"],
    ]);
    await send(asset, "approve", pool.address, maxUint256);
  }
  await send(configurator, "configureReserveAsCollateral", weth.address, 7500, 8000, 10_500);
  await send(configurator, "setReserveBorrowing", usdc.address, true);
  await send(pool, "supply", usdc.address, 10n ** 12n, me, 0);
  return { pool, oracle };
}

export async function deployProtocols(client: Client, dollars: number) {
  const chain = sender(client);
  const { me, deploy, send, pay, read, mined } = chain;
  const [weth, usdc] = [await deploy("WETH9"), await deploy("MintableERC20", "USD Coin", "USDC", 6)];
  await pay(parseEther("500000"), weth, "deposit");
  await send(usdc, "mint", 10n ** 16n);

  const [mock, receiver, adapter] = pythArtifacts();
  const prices = await deploy(mock, 3600, 1);
  const [pyth, feed] = [
    await deploy(receiver, prices.address, signers),
    await deploy(adapter, prices.address, keyOf("ETH/USD")),
  ];
  async function report(price: number) {
    await mined();
    const [value, { timestamp }] = [BigInt(price) * 10n ** 8n, await client.getBlock()];
    await pay(1n, prices, "updatePriceFeeds", [
      await read(prices, "createPriceFeedUpdateData", keyOf("ETH/USD"), value, 0, -8, value, 0, timestamp, 0),
    ]);
  }

  const factory = await deploy("UniswapV3Factory");
  const [router, positions] = [
    await deploy("SwapRouter", factory.address, weth.address),
    await deploy("NonfungiblePositionManager", factory.address, weth.address, zeroAddress),
  ];
  const pair = [weth.address, usdc.address].sort((a, b) => Number(BigInt(a) - BigInt(b)));
  const sqrtPrice = (price: number) => BigInt((price / 1e12) ** (pair[0] === weth.address ? 0.5 : -0.5) * 2 ** 96);
  for (const token of [weth, usdc])
    for (const spender of [router, positions]) await send(token, "approve", spender.address, maxUint256);
  await send(positions, "createAndInitializePoolIfNecessary", ...pair, 500, sqrtPrice(dollars));
  await send(positions, "mint", [
    ...pair,
    500,
    -887_270,
    887_270,
    parseEther("100000"),
    parseEther("100000"),
    0,
    0,
    me,
    maxUint256,
  ]);

  const aave = await deployAave(chain, weth, usdc, feed);
  await report(dollars);
  let current = dollars;
  /** Trades until the pool has this price, and then reports it in the feed. */
  async function movePrice(price: number) {
    const [sold, bought] = price < current ? [weth, usdc] : [usdc, weth];
    await send(router, "exactInputSingle", [
      sold.address,
      bought.address,
      500,
      me,
      maxUint256,
      parseEther("100000"),
      0,
      sqrtPrice(price),
    ]);
    await report(price);
    await mined();
    current = price;
  }
  return { ...chain, ...aave, weth, usdc, router, feed, pyth: { ...prices, address: pyth.address }, movePrice };
}
