// Makes a plan safe to execute late or twice: crates/author/src/chain/revision.rs.
import { concat, encodeAbiParameters, encodeFunctionData, encodeFunctionResult, hexToBigInt, keccak256, parseAbiParameters, slice, stringToHex, zeroAddress, zeroHash } from "viem";
import { readContract } from "viem/actions";
import { entryPointAbi, moduleAbi } from "./abi.js";
import { GUARD_CODE } from "./guard-code.js";
import { optional } from "./snapshot.js";
import { callTo } from "./wallet.js";

/** @import { Address, Hex } from "viem" */
/** @import { Session } from "./abi.js" */
/** @import { Snapshot } from "./snapshot.js" */
/** @typedef {[Address, Hex, Hex]} Expectation a contract, a call to it, and the hash of its answer */

/** @type {{ address: Address }} */
const CREATE2_PROXY = { address: "0x4e59b44847b379578588920cA78FbF26c0B4956C" };
const expectationsType = parseAbiParameters("(address, bytes, bytes32)[]");

/** @param {Address} key */
const laneOf = (key) => hexToBigInt(concat([stringToHex("rev1"), key]));

/** `undefined` if the module is from an earlier release. @param {Snapshot} chain @param {Address} account @param {Address} key */
export const revisionOf = (chain, account, key) => optional(readContract(chain.client, { ...chain.module, functionName: "revisionOf", args: [account, key] }));

/** Keeps the session's limits. @param {Snapshot} chain @param {Session} session */
export const enable = (chain, session) => callTo(chain.module, encodeFunctionData({ abi: moduleAbi, functionName: "enableSession", args: [session] }));

/** The first calls of a batch that changes a session or its workflows. @param {Snapshot} chain @param {Address} account @param {Address} sessionKey */
export async function guard(chain, account, sessionKey) {
  const revision = await revisionOf(chain, account, sessionKey);
  if (revision !== undefined) return [callTo(chain.module, encodeFunctionData({ abi: moduleAbi, functionName: "advanceRevision", args: [sessionKey, revision] }))];
  const session = await chain.session({ account, sessionKey });
  const answer = session ? encodeFunctionResult({ abi: moduleAbi, functionName: "sessionOf", result: session }) : "0x";
  const read = encodeFunctionData({ abi: moduleAbi, functionName: "sessionOf", args: [account, sessionKey] });
  const nonces = await Promise.all([sessionKey, zeroAddress].map((key) => nonceOf(chain, account, key)));
  return [unchanged([[chain.module.address, read, keccak256(answer)], ...nonces]), supersede(chain, sessionKey)];
}

/** The first calls of a payment, with which it executes once. @param {Snapshot} chain @param {Address} account @param {Hex} payment */
export async function once(chain, account, payment) {
  const key = slice(keccak256(payment), 12);
  return [unchanged([await nonceOf(chain, account, key)]), supersede(chain, key)];
}

/** @param {Snapshot} chain @param {Address} account @param {Address} key @returns {Promise<Expectation>} */
async function nonceOf({ client, entryPoint }, account, key) {
  const read = /** @type {const} */ ({ ...entryPoint, functionName: "getNonce", args: [account, laneOf(key)] });
  const result = await readContract(client, read);
  return [entryPoint.address, encodeFunctionData(read), keccak256(encodeFunctionResult({ ...read, result }))];
}

/** A call that reverts unless these reads still give their answers. @param {Expectation[]} expectations */
const unchanged = (expectations) => callTo(CREATE2_PROXY, concat([zeroHash, GUARD_CODE, encodeAbiParameters(expectationsType, [expectations])]));

/** Makes the batches that compare this key's nonce revert. @param {Snapshot} chain @param {Address} key */
export const supersede = (chain, key) => callTo(chain.entryPoint, encodeFunctionData({ abi: entryPointAbi, functionName: "incrementNonce", args: [laneOf(key)] }));

/** An earlier module changes a session only as a whole, and refuses one that begins after its end. @param {Snapshot} chain @param {Address} account @param {Session} session */
async function replace(chain, account, session) {
  const validAfter = session.validUntil ? Math.min(session.validAfter, session.validUntil) : session.validAfter;
  return [...(await guard(chain, account, session.sessionKey)), enable(chain, { ...session, validAfter })];
}

/** Pauses a session until `notBefore`, or ends it at `notAfter`. Zero keeps a time. @param {Snapshot} chain @param {Address} account @param {Session} session @param {number} notBefore @param {number} notAfter */
export async function restrict(chain, account, session, notBefore, notAfter) {
  if ((await revisionOf(chain, account, session.sessionKey)) === undefined) {
    return replace(chain, account, { ...session, validAfter: Math.max(notBefore, session.validAfter), validUntil: notAfter || session.validUntil });
  }
  return [callTo(chain.module, encodeFunctionData({ abi: moduleAbi, functionName: "restrictSession", args: [session.sessionKey, notBefore, notAfter] }))];
}

/** Lets a paused session begin earlier. @param {Snapshot} chain @param {Address} account @param {Session} session @param {number} validAfter */
export async function startAt(chain, account, session, validAfter) {
  const revision = await revisionOf(chain, account, session.sessionKey);
  if (revision === undefined) return replace(chain, account, { ...session, validAfter });
  return [callTo(chain.module, encodeFunctionData({ abi: moduleAbi, functionName: "setSessionStart", args: [session.sessionKey, validAfter, revision] }))];
}
