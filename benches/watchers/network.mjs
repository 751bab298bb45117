// A month-old devnet without its operator, and the contract that the workflows watch.

import { mkdirSync, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { AbiCoder, Interface, keccak256, toBeHex, toQuantity, toUtf8Bytes } from "ethers";
import { Process } from "./processes.mjs";
import { ANVIL, artifact } from "./repository.mjs";

export const CHAIN = 31337;
export const SLOT_SECONDS = 2;
export const WATCHED = toBeHex(0xc0de00, 20);
/** Where `RegistryFront` expects the registry's code. */
const REGISTRY_CODE = toBeHex(0xc0de01, 20);
const OWNER = toBeHex(0xc0de02, 20);
export const SESSION = toBeHex(0xc0de03, 20);
const BLOCK_GAS = 1e9;
/** Calls in one transaction of the setup. */
const TOGETHER = 1000;

export const coder = AbiCoder.defaultAbiCoder();
export const registryAbi = new Interface(artifact("WorkflowRegistry").abi);
const factoryAbi = new Interface(artifact("DittoAccountFactory").abi);
const entryPointAbi = new Interface(["function depositTo(address)"]);

const sources = { load: { content: readFileSync(new URL("Load.sol", import.meta.url), "utf8") } };
const outputSelection = { "*": { "*": ["abi", "evm.deployedBytecode.object"] } };
const input = { language: "Solidity", sources, settings: { outputSelection, optimizer: { enabled: true } } };
const compiled = JSON.parse(createRequire(import.meta.url)("solc").compile(JSON.stringify(input))).contracts.load;
export const watchedAbi = new Interface(compiled.Watched.abi);
const POLICY = coder.encode(
  ["((address,bytes4,uint256)[],uint256,uint128,uint128)"],
  [[[[WATCHED, watchedAbi.getFunction("act")?.selector, 0]], 0, 500_000, 500e9]],
);

/**
 * The parts of the devnet's description that the benchmark uses: scenarios/README.md.
 * @typedef {{ command: [string, ...string[]], config_file: string, state_dir: string, telemetry: string }} Node
 * @typedef {object} Description
 * @property {string} rpc
 * @property {number} genesis_seconds
 * @property {Record<"registry" | "entry_point" | "validator_module", string>} contracts
 * @property {string} account_factory
 * @property {[Node, Node]} nodes the aggregator and the operator
 */

export class Network {
  #sending = Promise.resolve("");

  salts = 0;

  /**
   * Starts the aggregator.
   * @param {Process} devnet
   * @param {Description} description
   * @param {string} binaries
   * @param {string} directory
   */
  constructor(devnet, description, binaries, directory) {
    this.devnet = devnet;
    this.binaries = binaries;
    this.directory = directory;
    this.url = description.rpc;
    this.genesisSeconds = description.genesis_seconds;
    this.contracts = description.contracts;
    this.registry = description.contracts.registry;
    this.factory = description.account_factory;
    this.operator = description.nodes[1];
    this.config = readFileSync(this.operator.config_file, "utf8");
    const [program, ...args] = description.nodes[0].command;
    this.aggregator = new Process(program, args, join(directory, "aggregator.log"));
  }

  /**
   * @param {string} binaries
   * @param {string} directory
   */
  static async start(binaries, directory) {
    mkdirSync(directory, { recursive: true });
    const usual = `--no-nodes --publish --operators 1 --workflows 1 --age-days 31 --log info --block-gas ${BLOCK_GAS}`;
    // Anvil would otherwise write old states to disk. It still keeps 1,500 in memory, because `evm_setIntervalMining`
    // overrides this limit.
    const anvil = ["--anvil", ANVIL, "--anvil-arg=--prune-history=24", "--anvil-arg=--no-request-size-limit"];
    const args = [...usual.split(" "), "--seed", String(process.pid), "--dir", directory, ...anvil];
    const devnet = new Process(join(binaries, "ditto-devnet"), args, join(directory, "devnet.log"));
    const network = new Network(devnet, await devnet.description(), binaries, directory);
    await network.deploy();
    return network;
  }

  async stop() {
    await this.aggregator.stop();
    await this.devnet.stop();
  }

  /**
   * Puts a proxy in front of the chain.
   * @param {object} faults
   * @returns {Promise<{ proxy: Process, url: string }>}
   */
  async startProxy(faults) {
    const args = ["proxy", "--upstream", this.url, "--faults", JSON.stringify(faults)];
    const proxy = new Process(join(this.binaries, "ditto-devnet"), args, join(this.directory, "proxy.log"));
    return { proxy, url: (await proxy.description()).url };
  }

  /** @param {number} slot */
  startOf(slot) {
    return this.genesisSeconds + slot * SLOT_SECONDS;
  }

  slot() {
    return Math.floor((Date.now() / 1000 - this.startOf(0)) / SLOT_SECONDS);
  }

  /**
   * @param {string} method
   * @param {unknown[]} params
   */
  async rpc(method, ...params) {
    const body = JSON.stringify({ jsonrpc: "2.0", id: 1, method, params });
    const response = await fetch(this.url, { method: "POST", headers: { "content-type": "application/json" }, body });
    const { result, error } = JSON.parse(await response.text());
    if (error) throw new Error(`${method}: ${error.message}`);
    return result;
  }

  /**
   * Sends a transaction, and returns its receipt.
   * @param {string | undefined} to
   * @param {string} data
   */
  async send(to, data, value = 0n) {
    const transaction = { from: OWNER, to, data, value: toQuantity(value), gas: toQuantity(0.4 * BLOCK_GAS) };
    // One at a time, because anvil can give concurrent requests the same nonce.
    this.#sending = this.#sending.then(() => this.rpc("eth_sendTransaction", transaction));
    const hash = await this.#sending;
    await this.devnet.until(60, async () => (await this.rpc("eth_getTransactionByHash", hash))?.blockNumber);
    const receipt = await this.rpc("eth_getTransactionReceipt", hash);
    if (receipt?.status !== "0x1") throw new Error(`the transaction to ${to} failed`);
    return receipt;
  }

  /**
   * @param {string} target
   * @param {string[]} calls
   */
  async callAll(target, calls, valueEach = 0n) {
    for (let first = 0; first < calls.length; first += TOGETHER) {
      const some = calls.slice(first, first + TOGETHER);
      await this.send(
        WATCHED,
        watchedAbi.encodeFunctionData("callAll", [target, some]),
        valueEach * BigInt(some.length),
      );
    }
  }

  async deploy() {
    await this.rpc("anvil_impersonateAccount", OWNER);
    await this.rpc("anvil_setBalance", OWNER, toQuantity(10n ** 30n));
    await this.rpc("anvil_setCode", WATCHED, `0x${compiled.Watched.evm.deployedBytecode.object}`);
    await this.send(this.registry, registryAbi.encodeFunctionData("publishPolicy", [POLICY]));
    await this.rpc("anvil_setCode", REGISTRY_CODE, await this.rpc("eth_getCode", this.registry, "latest"));
    await this.rpc("anvil_setCode", this.registry, `0x${compiled.RegistryFront.evm.deployedBytecode.object}`);
  }

  /** @param {string[]} codes */
  async publishCodes(codes) {
    await this.callAll(
      this.registry,
      codes.map((code) => registryAbi.encodeFunctionData("publishCode", [toUtf8Bytes(code)])),
    );
  }

  /**
   * Creates accounts that have the session and a deposit.
   * @param {number} count
   * @param {bigint} deposit
   */
  async accounts(count, deposit) {
    const sessions = [[SESSION, 0, 0, keccak256(POLICY)]];
    const all = Array.from({ length: count }, () => [
      OWNER,
      this.contracts.validator_module,
      sessions,
      toBeHex(++this.salts, 32),
    ]);
    await this.callAll(
      this.factory,
      all.map((args) => factoryAbi.encodeFunctionData("createAccount", args)),
    );
    const addresses = [];
    for (const args of all) {
      const call = { to: this.factory, data: factoryAbi.encodeFunctionData("accountOf", args) };
      addresses.push(`0x${(await this.rpc("eth_call", call, "latest")).slice(26)}`);
    }
    const deposits = addresses.map((address) => entryPointAbi.encodeFunctionData("depositTo", [address]));
    await this.callAll(this.contracts.entry_point, deposits, deposit);
    return addresses;
  }
}
