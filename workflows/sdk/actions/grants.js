// A wallet's permission for an account to take its funds (ERC-7715): crates/author/src/model/grant.rs.
import { concat, decodeAbiParameters, decodeFunctionData, encodeAbiParameters, encodeFunctionData, erc20Abi, getAbiItem, getAddress, hexToBigInt, isAddressEqual, pad, parseAbi, parseAbiParameters, size, slice, toHex, zeroHash } from "viem";
import { call, readContract } from "viem/actions";
import { FieldError, address, bounded, hex, integer, only, seconds, within } from "../fields.js";
import { balanceOf, paymentsOf } from "./payments.js";
import { optional } from "./snapshot.js";
import { amount } from "./values.js";

/** @import { Address, Hex } from "viem" */
/** @import { Call, GrantStatus, Manifest } from "./index.js" */
/** @import { Snapshot } from "./snapshot.js" */
/** @typedef {ReturnType<typeof readGrant>} Grant */

/** Version 1.3.0 of MetaMask's delegation framework has these addresses on every chain. */
export const MANAGER = "0xdb9B1e94B5b69Df7e401DDbedE43491141047dB3";
const ENFORCERS = {
  tokenPeriod: "0x474e3Ae7E169e940607cC624Da8A15Eb120139aB",
  etherPeriod: "0x9BC0FAf4Aca5AE429F4c06aEEaC517520CB16BD9",
  allowedCalldata: "0xc2b0d624c1c4319760C96503BA27C347F3260f55",
  allowedTargets: "0x7F20f61b1f09b08D970938F6fa563634d65c4EeB",
  exactCalldata: "0x99F2e9bF15ce5eC84685604836F71aB835DBBdED",
  timestamp: "0x1046bb45C8d673d4ea75321280DB34899413c069",
  valueAtMost: "0x92Bf12322527cAA612fd31a0e810472BBB106A8F",
};
export const REDEEM = "redeemDelegations(bytes[],bytes32[],bytes[])";
const DELEGATION = "(address delegate, address delegator, bytes32 authority, (address enforcer, bytes terms, bytes args)[] caveats, uint256 salt, bytes signature)";
const contextType = parseAbiParameters(`${DELEGATION}[]`);
const abi = parseAbi([
  `function ${REDEEM}`,
  `function getDelegationHash(${DELEGATION} delegation) view returns (bytes32)`,
  "function getAvailableAmount(bytes32 delegation, address manager, bytes terms) view returns (uint256)",
]);
/** The states that a redemption's revert shows, by a part of its data. */
const STATES = /** @type {const} */ ([
  ["05baa052", "revoked"],
  [toHex(":invalid-nonce").slice(2), "revoked"],
  ["d93c0665", "paused"],
  [toHex(":expired-delegation").slice(2), "expired"],
  [toHex(":transfer-not-started").slice(2), "waiting"],
  [toHex(":early-delegation").slice(2), "waiting"],
]);

/** Reads a permission's context. Its caveats must confine it to paying the account, because no session's limits can. @param {unknown} given */
function readGrant(given) {
  const field = "grant.context";
  const [chain] = within(field, () => decodeAbiParameters(contextType, hex(field, given)));
  if (chain.length !== 1) throw new FieldError(field, "it is not the `context` of one permission from MetaMask");
  const [delegation] = chain;
  const { delegate, caveats } = delegation;
  const has = (/** @type {string} */ enforcer, /** @type {string} */ terms) => caveats.some((one) => one.enforcer === enforcer && one.terms === terms.toLowerCase());
  const counter = caveats.find(({ enforcer }) => enforcer === ENFORCERS.tokenPeriod || enforcer === ENFORCERS.etherPeriod);
  const hasToken = counter?.enforcer === ENFORCERS.tokenPeriod;
  if (!counter || size(counter.terms) !== (hasToken ? 116 : 96)) throw new FieldError(field, "it is neither an allowance nor a periodic permission, for ether or for a token");
  if (!(hasToken ? has(ENFORCERS.allowedCalldata, concat([pad("0x04"), pad(delegate)])) : has(ENFORCERS.allowedTargets, delegate))) {
    throw new FieldError(field, `it would let a quorum of operators choose the recipient: request it with the rule \`payee\`, set to ${delegate}`);
  }
  if (!(hasToken ? has(ENFORCERS.valueAtMost, zeroHash) : has(ENFORCERS.exactCalldata, "0x"))) {
    throw new FieldError(field, "it would let a quorum of operators do more than transfer its funds");
  }
  const [allowance, period] = [slice(counter.terms, -96, -64), slice(counter.terms, -64, -32)].map((word) => hexToBigInt(word));
  const token = hasToken ? getAddress(slice(counter.terms, 0, 20)) : undefined;
  const ends = caveats.filter(({ enforcer, terms }) => enforcer === ENFORCERS.timestamp && size(terms) === 32).map(({ terms }) => Number(slice(terms, 16)));
  return { delegation, counter, token, allowance, expiry: Math.min(...ends.filter(Boolean)), periodSeconds: period < 2n ** 53n ? Number(period) : undefined };
}

/** The arguments with which the account takes an amount from the wallet. @param {Grant} grant @param {bigint} value @returns {[Hex[], Hex[], Hex[]]} */
function redemption({ delegation, token }, value) {
  const to = delegation.delegate;
  const execution = token ? [token, zeroHash, encodeFunctionData({ abi: erc20Abi, functionName: "transfer", args: [to, value] })] : [to, toHex(value, { size: 32 })];
  return [[encodeAbiParameters(contextType, [[delegation]])], [zeroHash], [/** @type {Hex} */ (concat(execution).toLowerCase())]];
}

/** What a call that redeems a grant takes from the wallet. @param {Hex} data */
export const redeemedAmount = (data) => hexToBigInt(slice(decodeAbiParameters(getAbiItem({ abi, name: "redeemDelegations" }).inputs, slice(data, 4))[2][0], -32));

/** A manifest's grant, and the call with which each run redeems it. @param {Manifest} manifest @param {Call[]} steps */
export function grantOf({ grant: table, account, args = {} }, steps) {
  if (table === undefined) return undefined;
  only("grant", table, ["context", "amount"]);
  const grant = readGrant(table.context);
  if (!isAddressEqual(grant.delegation.delegate, account)) throw new FieldError("grant.context", `it was granted to ${grant.delegation.delegate}, which is not this workflow's account`);
  if ("grant" in args) throw new FieldError("args.grant", "`grant` sets it: choose another name");
  const value = table.amount === undefined ? (paymentsOf(steps).get(grant.token && address("grant.context", grant.token)) ?? 0n) : amount("grant.amount", table.amount);
  if (value === 0n || value > grant.allowance) throw new FieldError("grant.amount", `write how much a run takes from the wallet, which allows 1 to ${grant.allowance}`);
  /** @type {Call} */
  const redeem = { to: MANAGER, value: 0n, data: encodeFunctionData({ abi, functionName: "redeemDelegations", args: redemption(grant, value) }) };
  return { ...grant, redeem };
}

/** @type {typeof import("./index.js").requestGrant} */
export async function requestGrant(client, parameters) {
  only("parameters", parameters, ["network", "account", "token", "amount", "periodSeconds", "expiry"]);
  const { network, token, expiry } = parameters;
  const account = address("account", parameters.account);
  // A token need not have ether's decimals.
  const allowance = token ? integer("amount", parameters.amount) : amount("amount", parameters.amount);
  if (allowance <= 0n) throw new FieldError("amount", "write more than 0");
  const end = expiry === undefined ? Number.POSITIVE_INFINITY : seconds("expiry", expiry);
  if (end <= Date.now() / 1000) throw new FieldError("expiry", "it is in the past");
  const data = { periodAmount: toHex(allowance), periodDuration: bounded("periodSeconds", parameters.periodSeconds, 1), ...(token && { tokenAddress: address("token", token) }) };
  const rules = [...(expiry === undefined ? [] : [{ type: "expiry", data: { timestamp: end } }]), { type: "payee", data: { addresses: [getAddress(account)] } }];
  const permission = { type: token ? "erc20-token-periodic" : "native-token-periodic", data, isAdjustmentAllowed: false };
  const request = { method: "wallet_requestExecutionPermissions", params: [{ chainId: toHex(network.chainId), from: client.account?.address, to: account, permission, rules }] };
  /** @type {{ context: Hex, delegationManager: Address }[]} */
  const [{ context, delegationManager }] = await client.request(/** @type {never} */ (request), { retryCount: 0 });
  if (!isAddressEqual(delegationManager, MANAGER)) throw new Error(`the wallet uses the manager ${delegationManager}, and only MetaMask's is supported`);
  // An older wallet may ignore rules.
  if (readGrant(context).expiry > end) throw new FieldError("expiry", "the wallet has granted a permission without it: revoke that one in the wallet");
  return { context };
}

/** @param {Hex} data */
function redeemedBy(data) {
  try {
    const { functionName, args } = decodeFunctionData({ abi, data });
    return functionName === "redeemDelegations" ? readGrant(args[0][0]) : undefined;
  } catch {
    return undefined;
  }
}

/** Redeems nothing, which tries the signature, every caveat and the wallet's present code. @param {Snapshot} chain @param {Grant} grant @returns {Promise<GrantStatus["state"]>} */
async function stateOf({ client, blockNumber }, grant) {
  const data = encodeFunctionData({ abi, functionName: "redeemDelegations", args: redemption(grant, 0n) });
  const trial = call(client, { account: grant.delegation.delegate, to: MANAGER, data, blockNumber });
  if (await optional(trial)) return "active";
  let reverted = "";
  for (let cause = await trial.catch((error) => error); cause; cause = cause.cause ?? cause.data) if (typeof cause.data === "string") reverted = cause.data;
  return STATES.find(([part]) => reverted.includes(part))?.[1] ?? "unusable";
}

/** The grant that one of these calls redeems. @param {Snapshot} chain @param {Hex[]} calls @returns {Promise<GrantStatus | undefined>} */
export async function grantStatus(chain, calls) {
  const data = calls.find(redeemedBy);
  const grant = data && redeemedBy(data);
  if (!grant) return undefined;
  const { delegation, counter, token, allowance, periodSeconds } = grant;
  const { client, blockNumber } = chain;
  const hash = await optional(readContract(client, { address: MANAGER, abi, blockNumber, functionName: "getDelegationHash", args: [delegation] }));
  let state = hash ? await stateOf(chain, grant) : "unusable";
  const left = hash && state === "active" ? await readContract(client, { address: counter.enforcer, abi, blockNumber, functionName: "getAvailableAmount", args: [hash, MANAGER, counter.terms] }) : 0n;
  if (state === "active") {
    const taken = redeemedAmount(data);
    if (left < taken) state = periodSeconds ? "exhausted" : "spent";
    if (state !== "spent" && ((await balanceOf(chain, token, delegation.delegator)) ?? taken) < taken) state = "unfunded";
  }
  return { state, wallet: delegation.delegator, token, allowance, periodSeconds, left };
}
