// A month-old devnet without its operator, and the contract that the workflows watch.

import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { AbiCoder, Interface, keccak256, toBeHex, toQuantity, toUtf8Bytes } from "ethers";
import { Process, processes } from "./processes.mjs";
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

export class Network {
  #sending = Promise.resolve("");

  factory = "";
  salts = 0;

  /**
   * @param {Process} devnet
   * @param {string} directory
   */
  constructor(devnet, directory) {
    this.devnet = devnet;
    this.directory = directory;
    this.config = readFileSync(join(directory, "operator-0.toml"), "utf8");
    this.url = this.setting("rpc");
    this.registry = this.setting("registry");
    this.telemetry = /\[telemetry\]\nlisten = "(.*)"/.exec(this.config)?.[1];
  }

  /**
   * @param {string} binaries
   * @param {string} directory
   * @param {string[]} flags further flags of `ditto-devnet`
   */
  static async start(binaries, directory, flags) {
    mkdirSync(directory, { recursive: true });
    const [anvil, files] = [join(directory, "anvil"), join(directory, "devnet")];
    // Anvil would otherwise keep a copy of its state for each of hundreds of blocks.
    writeFileSync(anvil, '#!/bin/sh\nexec "$REAL_ANVIL" "$@" --prune-history 24 --no-request-size-limit\n', {
      mode: 0o755,
    });
    const usual = `--operators 1 --workflows 1 --watchers 0 --slots 1 --age-days 31 --keep --log info --block-gas ${BLOCK_GAS}`;
    const args = [...usual.split(" "), "--seed", String(process.pid), "--dir", files, "--anvil", anvil, ...flags];
    const devnet = new Process(join(binaries, "ditto-devnet"), args, join(directory, "devnet.log"), {
      REAL_ANVIL: ANVIL,
    });
    if (!(await devnet.until(300, () => devnet.output().includes("The network stays up")))) {
      throw new Error(`the devnet did not start:\n${devnet.output()}`);
    }
    for (const { pid, parent, name } of processes()) {
      if (parent === devnet.child.pid && name === "ditto-operator") process.kill(pid, "SIGKILL");
    }
    const network = new Network(devnet, files);
    await network.deploy();
    return network;
  }

  /** @param {string} key */
  setting(key) {
    return new RegExp(`^${key} = \\[?"?([^"\\n]+)`, "m").exec(this.config)?.[1] ?? "";
  }

  /** @param {number} slot */
  startOf(slot) {
    return Number(this.setting("genesis_seconds")) + slot * SLOT_SECONDS;
  }

  slot() {
    return Math.floor((Date.now() / 1000 - this.startOf(0)) / SLOT_SECONDS);
  }

  /** @param {string} body */
  async post(body) {
    return (await fetch(this.url, { method: "POST", headers: { "content-type": "application/json" }, body })).text();
  }

  /**
   * @param {string} method
   * @param {unknown[]} params
   */
  async rpc(method, ...params) {
    const { result, error } = JSON.parse(await this.post(JSON.stringify({ jsonrpc: "2.0", id: 1, method, params })));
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
    const creation =
      artifact("DittoAccountFactory").bytecode + factoryAbi.encodeDeploy([this.setting("entry_point")]).slice(2);
    this.factory = (await this.send(undefined, creation)).contractAddress;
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
      this.setting("validator_module"),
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
    await this.callAll(this.setting("entry_point"), deposits, deposit);
    return addresses;
  }
}
