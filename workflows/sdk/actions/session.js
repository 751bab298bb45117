// The calls that open or change a workflow's session.
import { encodeFunctionData, isAddressEqual, keccak256 } from "viem";
import { readContract } from "viem/actions";
import { FieldError } from "../fields.js";
import { moduleAbi } from "./abi.js";
import { renumbered } from "./budgets.js";
import { encodeLimits, limitsOf } from "./limits.js";
import { optional } from "./snapshot.js";
import { isLive, isOver, statusOf } from "./status.js";
import { callTo } from "./wallet.js";

/** @import { Address } from "viem" */
/** @import { Session } from "./abi.js" */
/** @import { Wanted } from "./manifest.js" */
/** @import { Publication, Snapshot } from "./snapshot.js" */

/** A session that begins at this time is paused without an end. */
export const NEVER = 2 ** 48 - 1;
/** Seconds for which a session outlasts its workflow, whose last operation may be in flight. */
const OUTLASTS = 3600;
/** Verification gas that the limits leave to most accounts, to Safe, Nexus and Kernel, and in addition with `overlap`. */
const RESERVED_GAS = { usual: 35_000, modular: 60_000, overlap: 5500 };

/** Keeps the session's limits. @param {Snapshot} chain @param {Session} session */
export const enable = (chain, session) => callTo(chain.module, encodeFunctionData({ abi: moduleAbi, functionName: "enableSession", args: [session] }));
/** @param {Snapshot} chain @param {Address} key */
export const revoke = (chain, key) => callTo(chain.module, encodeFunctionData({ abi: moduleAbi, functionName: "revokeSession", args: [key] }));

/** Whether one of the publications, other than `except`, still needs a session. @param {Snapshot} chain @param {Address} key @param {Publication[]} all @param {bigint} [except] */
export async function isUsed(chain, key, all, except) {
  const users = all.filter(({ id, cancelled, workflow }) => !cancelled && id !== except && isAddressEqual(workflow.sessionKey, key));
  return (await Promise.all(users.map((user) => statusOf(chain, user, all)))).some(({ state }) => !isOver(state));
}

/** Removes an unused session if the account has no room for another. @param {Snapshot} chain @param {Address} account @param {Publication[]} all */
async function makeRoom(chain, account, all) {
  const keys = await readContract(chain.client, { ...chain.module, functionName: "sessionKeysOf", args: [account] });
  if (keys.length < (await readContract(chain.client, { ...chain.module, functionName: "MAX_SESSIONS" }))) return [];
  for (const sessionKey of keys) if (!isLive(await chain.session({ account, sessionKey }), chain.now)) return [revoke(chain, sessionKey)];
  for (const key of new Set(all.map(({ workflow }) => workflow.sessionKey))) if (keys.includes(key) && !(await isUsed(chain, key, all))) return [revoke(chain, key)];
  throw new FieldError("account", `it uses all of its ${keys.length} sessions: cancel a workflow, or use another account`);
}

/** @param {Snapshot} chain @param {Wanted} wanted @param {string} accountId @param {Publication[]} all @param {string[]} warnings */
export async function sessionCalls(chain, wanted, accountId, all, warnings) {
  const { account, sessionKey } = wanted.workflow;
  const [found, current] = await Promise.all([
    chain.session(wanted.workflow),
    optional(readContract(chain.client, { ...chain.module, functionName: "limitsOf", args: [account, sessionKey] })),
  ]);
  const reserved = /^(biconomy\.nexus|rhinestone\.safe7579|kernel)\./.test(accountId) ? RESERVED_GAS.modular : RESERVED_GAS.usual;
  const unnumbered = limitsOf(wanted, current, chain.network.verificationGas - reserved - (wanted.options.overlap ? RESERVED_GAS.overlap : 0), warnings);
  const limits = unnumbered && current && (await renumbered(chain, wanted.workflow, current, unnumbered, warnings));
  const hasLimits = limits && current ? encodeLimits(limits) === encodeLimits(current) : !current?.rules.length;
  const validUntil = wanted.workflow.validUntil && wanted.workflow.validUntil + OUTLASTS;
  const session = { sessionKey, validAfter: 0, validUntil, policyHash: keccak256(wanted.policy.bytes) };
  if (isLive(found, chain.now)) {
    if (found.validAfter > chain.now) {
      session.validAfter = Math.min(found.validAfter === found.validUntil ? NEVER : found.validAfter, validUntil || NEVER);
      warnings.push("The workflow stays paused.");
    }
    if (hasLimits && found.policyHash === session.policyHash && found.validUntil === validUntil) return [];
  }
  const room = found ? [] : await makeRoom(chain, account, all);
  if (limits) return [...room, callTo(chain.module, encodeFunctionData({ abi: moduleAbi, functionName: "enableSessionWithLimits", args: [session, limits] }))];
  return [...room, ...(hasLimits ? [] : [revoke(chain, sessionKey)]), enable(chain, session)];
}
