// Reads that execute several calls in order, each on the state that the earlier ones left: crates/sandbox-api/src/calls.rs.
import { decodeAbiParameters, decodeResult, encodeCall, mayWrite } from "ditto:abi";
import { PLACE, addressOf, dataOf, placeOf, refused } from "ditto:arguments";
import { maxUint256, zeroAddress } from "ditto:bytes";
import { CallExecutionError, ContractFunctionExecutionError, revert } from "ditto:errors";
import { only, show } from "ditto:native";

const { isArray } = Array;
const { assign } = Object;
const { stringify } = JSON;

/** @typedef {Record<string, unknown> & { args?: unknown[] }} Options As a script gives them. */
/** @typedef {{ to: string, data: string, value?: string, writes?: true }} Call */
/** @typedef {{ result: unknown, status: "success" } | { error: Error, result: undefined, status: "failure" }} Decoded */
/** @typedef {(method: string, params: string, make: (result: never) => unknown, failure: Error) => Promise<never>} Ask */

const MULTICALL3 = "0xca11bde05977b3631167028862be2a173976ca11";
const RESULTS = [{ type: "tuple[]", components: [{ type: "bool" }, { type: "bytes" }] }];
const FUNCTION = ["abi", "functionName", "args"];
/** The gas of a transaction besides its execution, and the most for a byte of its data. */
const TRANSACTION_GAS = 21_000n;
const BYTE_GAS = 16n;
/** @type {Record<string, string>} */
const LIMITS = {
  gas: "the calls need more than about 1,200 million gas together. Read fewer in one run, or use a cheaper function",
  state:
    "the calls that may change state need more than 12 million gas, or 128 KiB. Make independent calls in several reads. In a multicall, declare those that change nothing as `view` in the ABI",
  size: "the calls return too much data: 2 MB fit a multicall, and 500 kB a simulation or one call. Divide them into several reads",
  chain: "only the workflow's target chain has this cost",
};

/** The address of an `account` option. @param {unknown} account @param {string} caller @returns {string} */
export function senderOf(account, caller) {
  if (account === undefined || account === null) return zeroAddress;
  return addressOf(/** @type {Options} */ (account).address ?? account, `${caller}: account`);
}

/** @param {unknown} list @param {string} field @returns {Options[]} */
function listOf(list, field) {
  if (!isArray(list)) throw new TypeError(`${field}: expected an array, got ${show(list)}`);
  return list;
}

/** A call of a simulation. @param {Options} call @param {string} field @returns {Call} */
function simulated(call, field) {
  only(call, ["to", "data", "value", ...FUNCTION], field);
  const { to, abi, functionName, args, data = "0x", value = 0n } = call;
  if (typeof value !== "bigint" || value < 0n || value > maxUint256) {
    throw new TypeError(`${field}: value: ${show(value)} is not a bigint from 0 to 2^256 - 1`);
  }
  return {
    to: addressOf(to, `${field}: to`),
    data: abi === undefined ? dataOf(data, `${field}: data`) : encodeCall(abi, functionName, args),
    value: `0x${value.toString(16)}`,
    writes: true,
  };
}

/**
 * Sends the read. `failure` points at the script's line.
 * @param {Ask} ask @param {string} method @param {string} caller @param {Error} failure
 * @param {{ sender: string, origin?: string, block?: string, calls: Call[] }} calls
 */
function execute(ask, method, caller, failure, { sender, origin, block, calls }) {
  /** @param {{ limit?: string } | null} result */
  const checked = (result) => {
    if (result === null) refused(`${caller}: state is read at the pinned block, and at the 64 blocks before it`);
    if (result?.limit) refused(`${caller}: ${LIMITS[result.limit]}`);
    return result;
  };
  return ask(method, stringify([{ sender, origin, block, calls }]), checked, failure);
}

/** @param {Options} call @param {unknown} sender @param {boolean} success @param {string} data @returns {Decoded} */
function decoded({ abi, functionName, args, address, to }, sender, success, data) {
  if (abi === undefined) {
    if (success) return { result: null, status: "success" };
    return { error: revert(new CallExecutionError(), data), result: undefined, status: "failure" };
  }
  const details = { abi, args, contractAddress: address ?? to, functionName, sender };
  const failure = () => new ContractFunctionExecutionError(undefined, details);
  if (!success) return { error: revert(failure(), data, details), result: undefined, status: "failure" };
  try {
    return { result: decodeResult(abi, functionName, args, data), status: "success" };
  } catch (error) {
    const { message } = /** @type {Error} */ (error);
    return { error: assign(failure(), { message }), result: undefined, status: "failure" };
  }
}

/** Returns a call's result, or throws its error at the script's line. @param {Decoded} one @param {Error} place */
function resultOf(one, place) {
  if (one.status === "success") return one.result;
  const { name, message, data, cause } = /** @type {Error & { data?: string }} */ (one.error);
  throw assign(place, { name, message, shortMessage: message, data, cause });
}

/** @param {Ask} ask @param {Options} options */
export async function multicall(ask, options) {
  // The host divides the calls, so viem's `batchSize` has no effect.
  only(options, ["contracts", "allowFailure", "multicallAddress", "batchSize", "account", ...PLACE], "multicall");
  const { allowFailure = true, multicallAddress = MULTICALL3, account } = options;
  const contracts = listOf(options.contracts, "multicall: contracts");
  const place = new ContractFunctionExecutionError();
  const calls = contracts.map((one, index) => {
    only(one, ["address", ...FUNCTION], `multicall: contracts[${index}]`);
    const { address, abi, functionName, args } = one;
    const to = addressOf(address, `multicall: contracts[${index}].address`);
    return { to, data: encodeCall(abi, functionName, args), writes: mayWrite(abi, functionName, args) || undefined };
  });
  if (calls.length === 0) return [];
  const answer = await execute(ask, "ditto_multicall", "multicall", place, {
    sender: addressOf(multicallAddress, "multicall: multicallAddress"),
    origin: senderOf(account, "multicall"),
    block: placeOf(options, "multicall"),
    calls,
  });
  /** @type {[[boolean, string][]]} */
  const [returned] = decodeAbiParameters(RESULTS, answer);
  const results = returned.map(([success, data], index) => decoded(contracts[index], account, success, data));
  return allowFailure ? results : results.map((one) => resultOf(one, place));
}

/**
 * @param {Ask} ask @param {Options} options @param {Options[]} calls @param {string} caller @param {Error} place
 * @param {string} [origin] Without one, it is a stranger, as the submitter of a run is.
 */
async function simulate(ask, options, calls, caller, place, origin) {
  /** @type {[boolean, string, number][]} */
  const returned = await execute(ask, "ditto_simulateCalls", caller, place, {
    sender: senderOf(options.account, caller),
    origin,
    block: placeOf(options, caller),
    calls: calls.map((call, index) => simulated(call, `${caller}: calls[${index}]`)),
  });
  return returned.map(([success, data, gas], index) => {
    const one = decoded(calls[index], options.account, success, data);
    if (one.status === "failure" && data === "0x" && calls[index].value)
      one.error.message += ". Its sender may have less ether than its `value`";
    return { ...one, data, gasUsed: BigInt(gas) };
  });
}

/** @param {Ask} ask @param {Options} options */
export async function simulateCalls(ask, options) {
  only(options, ["calls", "account", ...PLACE], "simulateCalls");
  const calls = listOf(options.calls, "simulateCalls: calls");
  return { results: await simulate(ask, options, calls, "simulateCalls", new Error()) };
}

/** The result of a function that is sent ether. @param {Ask} ask @param {Options} options */
export async function simulateWithValue(ask, options) {
  only(options, ["address", "value", "account", ...FUNCTION, ...PLACE], "simulateContract");
  const { address: to, abi, functionName, args, value, account } = options;
  const place = new ContractFunctionExecutionError();
  const calls = [{ to, abi, functionName, args, value }];
  const [one] = await simulate(ask, options, calls, "simulateContract", place, senderOf(account, "simulateContract"));
  return resultOf(one, place);
}

/** @param {Ask} ask @param {Options} options @param {Options} call @param {string} caller @param {Error} place */
async function transactionGas(ask, options, call, caller, place) {
  const [one] = await simulate(ask, options, [call], caller, place);
  resultOf(one, place);
  const bytes = BigInt(simulated(call, caller).data.length / 2 - 1);
  return TRANSACTION_GAS + BYTE_GAS * bytes + one.gasUsed;
}

/** @param {Ask} ask @param {Options} options */
export function estimateGas(ask, options) {
  only(options, ["to", "data", "value", "account", ...PLACE], "estimateGas");
  const { to, data, value } = options;
  return transactionGas(ask, options, { to, data, value }, "estimateGas", new CallExecutionError());
}

/** @param {Ask} ask @param {Options} options */
export function estimateContractGas(ask, options) {
  only(options, ["address", "value", "account", ...FUNCTION, ...PLACE], "estimateContractGas");
  const { address: to, abi, functionName, args, value } = options;
  const place = new ContractFunctionExecutionError();
  return transactionGas(ask, options, { to, abi, functionName, args, value }, "estimateContractGas", place);
}

/** @param {Ask} ask @param {Options} options @param {string} account */
export async function estimateMaxCost(ask, options, account) {
  const caller = "estimateMaxCost";
  only(options, ["calls"], caller);
  const given = listOf(options?.calls, `${caller}: calls`);
  const calls = given.map((call, index) => simulated(call, `${caller}: calls[${index}]`));
  const sender = senderOf(account, caller);
  /** @type {Error & { data?: string }} */
  const failure = new CallExecutionError();
  try {
    return BigInt(await execute(ask, "ditto_estimateMaxCost", caller, failure, { sender, calls }));
  } catch (error) {
    if (failure.name !== "CallReverted") throw error;
    // The answer does not say which call has reverted.
    throw revert(failure, failure.data, { abi: given.flatMap((call) => call.abi ?? []), message: "A call reverted." });
  }
}
