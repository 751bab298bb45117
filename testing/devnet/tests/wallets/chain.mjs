// The running network, and keys and contracts on its chain.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { getPriority, setPriority } from "node:os";
import { setTimeout } from "node:timers/promises";
import { AbiCoder, Interface, JsonRpcProvider, Wallet, id, parseEther, toQuantity } from "ethers";
import solc from "solc";

// The browser and the commands must not starve the network.
setPriority(Math.max(getPriority(), 5));

export const [binaries, network, rpc, site] = process.argv.slice(2);
export const provider = new JsonRpcProvider(rpc, undefined, { staticNetwork: true, cacheTimeout: -1 });
export const chainId = Number((await provider.getNetwork()).chainId);
export const ENTRY_POINT = "0x0000000071727De22E5E9d8BAf0edAc6f37da032";

export const ofPackage = (path) => readFileSync(new URL(`../../../../node_modules/${path}`, import.meta.url), "utf8");
export const abi = (types, values) => AbiCoder.defaultAbiCoder().encode(types, values);
const parsed = (signature) => new Interface([`function ${signature}`]);
export const encode = (signature, ...args) => parsed(signature).encodeFunctionData(signature.split("(")[0], args);
export const fund = (address) => provider.send("anvil_setBalance", [address, toQuantity(parseEther("10"))]);

export async function read(to, signature, ...args) {
  const answer = await provider.call({ to, data: encode(signature, ...args) });
  return parsed(signature).decodeFunctionResult(signature.split("(")[0], answer)[0];
}

export async function eventually(what, ask) {
  for (const end = Date.now() + 240_000; Date.now() < end; await setTimeout(500)) {
    const answer = await ask();
    if (answer) return answer;
  }
  assert.fail(`not in time: ${what}`);
}

let keys = 0;
/** A new key with ether. Another `SEED` allows a second run on the same chain. */
export async function newKey() {
  const key = new Wallet(id(`wallets ${process.env.SEED} ${keys++}`), provider);
  await fund(key.address);
  return key;
}

export async function send(transaction, key) {
  const { hash } = await (key ?? (await newKey())).sendTransaction(transaction);
  const receipt = await eventually(hash, () => provider.getTransactionReceipt(hash));
  assert.equal(receipt.status, 1);
  return receipt;
}

export const deploy = async (data) => (await send({ data })).contractAddress;

const input = {
  language: "Solidity",
  sources: { all: { content: readFileSync(new URL("Fixtures.sol", import.meta.url), "utf8") } },
  settings: { evmVersion: "prague", outputSelection: { all: { "*": ["evm.bytecode.object"] } } },
};
const built = JSON.parse(solc.compile(JSON.stringify(input), { import: (path) => ({ contents: ofPackage(path) }) }));
assert.ok(built.contracts, JSON.stringify(built.errors));
export const fixture = (name) => deploy(`0x${built.contracts.all[name].evm.bytecode.object}`);

export const token = await fixture("Dollar");
export const mint = (to, dollars) => send({ to: token, data: encode("mint(address,uint256)", to, dollars * 1e6) });
export const dollars = async (of) => Number(await read(token, "balanceOf(address) view returns (uint256)", of)) / 1e6;
