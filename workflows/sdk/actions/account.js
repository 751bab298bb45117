// Plans what concerns a whole account: creating it, its deposit, and the end of all its sessions.
import { encodeFunctionData, getAddress, isAddressEqual, toHex, zeroAddress } from "viem";
import { getCode, readContract, simulateContract } from "viem/actions";
import { FieldError, address, bounded, only } from "../fields.js";
import { factoryAbi, moduleAbi } from "./abi.js";
import { nonZero } from "./options.js";
import { ether } from "./permits.js";
import { once, revisionOf, supersede } from "./revision.js";
import { revoke } from "./session.js";
import { Snapshot, optional } from "./snapshot.js";
import { amount } from "./values.js";
import { callTo, execute, planOf, walletOf } from "./wallet.js";

/** @import { Address } from "viem" */
/** @import { Call, Plan } from "./index.js" */

/** A plan that anybody can send. @param {Address} account @param {Address} from @param {Call[]} transactions @param {string[]} permits @returns {Plan} */
const sentBy = (account, from, transactions, permits = []) => ({ account, from, uploads: transactions, calls: [], transactions, permits, warnings: [] });

/** @param {Snapshot} chain @param {Address} account @param {bigint} value */
export function depositOf({ entryPoint }, account, value) {
  const call = { ...callTo(entryPoint, encodeFunctionData({ ...entryPoint, functionName: "depositTo", args: [account] })), value };
  return { call, sentence: `You deposit ${ether(value)} for the account's gas. Its owner can withdraw what is left.` };
}

/** @param {unknown} value */
function positive(value) {
  const wei = amount("amount", value);
  if (wei === 0n) throw new FieldError("amount", "write more than 0");
  return wei;
}

/** @type {typeof import("./index.js").prepareAccount} */
export async function prepareAccount(client, parameters) {
  only("parameters", parameters, ["network", "owner", "salt"]);
  const chain = await Snapshot.take(client, parameters.network);
  if (!chain.network.accountFactory) throw new FieldError("network.accountFactory", "it is missing: write the file again with `ditto-operator workflow network`");
  const [owner, { blockNumber }] = [nonZero("owner", parameters.owner), chain];
  const salt = toHex(bounded("salt", parameters.salt ?? 0), { size: 32 });
  const factory = /** @type {const} */ ({ address: address("network.accountFactory", chain.network.accountFactory), abi: factoryAbi, args: [owner, chain.module.address, [], salt] });
  const account = await readContract(client, { ...factory, functionName: "accountOf", blockNumber });
  const creation = callTo(factory, encodeFunctionData({ ...factory, functionName: "createAccount" }));
  if (!(await getCode(client, { address: account, blockNumber }))) return sentBy(account, owner, [creation], [`You create the account ${account}, which ${getAddress(owner)} owns.`]);
  const current = (await walletOf(chain, account)).owner;
  if (current && !isAddressEqual(current, owner)) throw new FieldError("salt", `account ${account} now belongs to ${current}: choose another salt`);
  return sentBy(account, owner, []);
}

/** @type {typeof import("./index.js").prepareDeposit} */
export async function prepareDeposit(client, parameters) {
  only("parameters", parameters, ["network", "account", "amount"]);
  const [chain, account, value] = [await Snapshot.take(client, parameters.network), address("account", parameters.account), positive(parameters.amount)];
  // Nobody could withdraw it.
  if (!(await readContract(client, { ...chain.module, functionName: "isInitialized", args: [account] }))) throw new FieldError("account", `${account} has not installed Ditto's validator module`);
  const { call, sentence } = depositOf(chain, account, value);
  return sentBy(account, client.account?.address ?? (await walletOf(chain, account)).owner ?? account, [call], [sentence]);
}

/** @type {typeof import("./index.js").prepareWithdraw} */
export async function prepareWithdraw(client, parameters) {
  only("parameters", parameters, ["network", "account", "to", "amount"]);
  const [chain, account] = [await Snapshot.take(client, parameters.network), address("account", parameters.account)];
  const [wallet, deposit] = await Promise.all([walletOf(chain, account), readContract(client, { ...chain.entryPoint, functionName: "balanceOf", args: [account] })]);
  const [to, value] = [nonZero("to", parameters.to ?? account), parameters.amount === undefined ? deposit : positive(parameters.amount)];
  if (isAddressEqual(to, chain.entryPoint.address)) throw new FieldError("to", "it is the EntryPoint, and nobody could take the ether out again");
  if (value > deposit) throw new FieldError("amount", `the account's deposit is only ${deposit} wei`);
  if (value === 0n) return planOf(wallet, [], []);
  const calls = [callTo(chain.entryPoint, encodeFunctionData({ ...chain.entryPoint, functionName: "withdrawTo", args: [to, value] }))];
  return planOf(wallet, [...(await once(chain, account, execute(calls))), ...calls], [`You withdraw ${ether(value)} of the gas deposit to ${getAddress(to)}.`]);
}

/** @type {typeof import("./index.js").prepareRevoke} */
export async function prepareRevoke(client, parameters) {
  only("parameters", parameters, ["network", "account"]);
  const [chain, account] = [await Snapshot.take(client, parameters.network), address("account", parameters.account)];
  const uses = (/** @type {Address} */ module) => readContract(client, { ...chain.module, address: module, functionName: "isInitialized", args: [account] });
  const old = (await optional(readContract(client, { ...chain.module, functionName: "predecessor" }))) ?? zeroAddress;
  const hasNotMoved = old !== zeroAddress && (await uses(old));
  if (!hasNotMoved && !(await uses(chain.module.address))) throw new FieldError("account", `${account} does not use this network's module. If it has moved, revoke on the successor`);
  const all = encodeFunctionData({ abi: moduleAbi, functionName: "revokeAllSessions" });
  // The first release's module lacks that function.
  const calls = (await optional(simulateContract(client, { ...chain.module, functionName: "revokeAllSessions", account })))
    ? [callTo(chain.module, all)]
    : (await readContract(client, { ...chain.module, functionName: "sessionKeysOf", args: [account] })).map((key) => revoke(chain, key));
  if (hasNotMoved) calls.push(callTo({ address: old }, all));
  if (hasNotMoved || (await revisionOf(chain, account, zeroAddress)) === undefined) calls.push(supersede(chain, zeroAddress));
  return planOf(await walletOf(chain, account), calls, ["Operators can do nothing more for this account."], [], ["Token allowances that workflows gave stay, and so do vault workflows."]);
}
