// What keeps a published workflow from running, although its state allows it: crates/author/src/chain/inspect.rs.
import { decodeAbiParameters, formatUnits, isAddressEqual, isHex, size, slice, stringToHex } from "viem";
import { readContract } from "viem/actions";
import { Kind, callsType, policyType } from "./abi.js";
import { MANAGER, grantStatus, redeemedAmount } from "./grants.js";
import { STEPS_MAGIC } from "./manifest.js";
import { balanceOf, paymentsOf } from "./payments.js";
import { unitOf } from "./permits.js";
import { optional } from "./snapshot.js";
import { isDetached } from "./wallet.js";

/** @import { Address } from "viem" */
/** @import { Workflow } from "./abi.js" */
/** @import { Call, GrantStatus, Health, PublishedWorkflow } from "./index.js" */
/** @import { Publication, Snapshot } from "./snapshot.js" */

/** @type {Record<string, string>} */
const GRANT_PROBLEMS = {
  spent: "The wallet's permission is used up.",
  unfunded: "The wallet has less than a run takes.",
  expired: "The wallet's permission has expired.",
  revoked: "The wallet's permission was revoked.",
  paused: "MetaMask has paused all permissions on this chain.",
  unusable: "The wallet's permission cannot be redeemed. Is the wallet still a MetaMask smart account?",
};

/** A workflow's steps; none for a script. @param {Snapshot} chain @param {Publication} publication @returns {Promise<readonly Call[]>} */
async function stepsOf({ client, registry }, { workflow }) {
  const [code, magic] = [await readContract(client, { ...registry, functionName: "codeOf", args: [workflow.codeHash] }), stringToHex(STEPS_MAGIC)];
  return code.startsWith(magic) ? decodeAbiParameters(callsType, slice(code, size(magic)))[0] : [];
}

/** The most that the session's policy pays for a unit of gas; `undefined` without a policy of its own. @param {Snapshot} chain @param {Publication} publication */
async function feeCapOf(chain, { workflow }) {
  const session = await chain.session(workflow);
  const policy = session && (await optional(readContract(chain.client, { ...chain.registry, functionName: "policyOf", args: [session.policyHash] })));
  try {
    return policy && decodeAbiParameters(policyType, policy)[0][3];
  } catch {
    return undefined;
  }
}

/** @param {Snapshot} chain @param {Publication} publication */
async function gasProblems(chain, publication) {
  const [{ client, entryPoint, baseFee, leastFee, network }, { account }, { paymaster }] = [chain, publication.workflow, publication.options];
  const [deposit, balance = 0n, cap] = await Promise.all([
    readContract(client, { ...entryPoint, functionName: "balanceOf", args: [paymaster?.address ?? account] }),
    paymaster ? 0n : balanceOf(chain, undefined, account),
    feeCapOf(chain, publication),
  ]);
  const gas = (network.leastGas ?? network.verificationGas) + (paymaster?.verification_gas ?? 0) + (paymaster?.post_op_gas ?? 0);
  return [
    cap !== undefined && cap < leastFee && `Its policy pays at most ${formatUnits(cap, 9)} gwei for a unit of gas, and the chain asks ${formatUnits(leastFee, 9)} now.`,
    // An operation offers twice the base fee, and the tip.
    deposit + balance < BigInt(gas) * (leastFee + baseFee) && `The ${paymaster ? "paymaster" : "account"} cannot pay for gas.`,
  ];
}

/** Whether the funds cover the next payment of these steps. @param {Snapshot} chain @param {Address} account @param {readonly Call[]} steps @param {GrantStatus | undefined} grant */
async function shortfall(chain, account, steps, grant) {
  const redemption = grant && steps.find(({ to }) => isAddressEqual(to, MANAGER));
  for (const [token, needed] of paymentsOf(steps.filter((step) => step !== redemption))) {
    const taken = redemption && grant.token?.toLowerCase() === token ? redeemedAmount(redemption.data) : 0n;
    const has = ((await balanceOf(chain, token, account)) ?? needed) + taken;
    if (has >= needed) continue;
    const { write } = await unitOf(chain, token);
    return `Its next payment needs ${write(needed)}, and ${taken ? "with what a run takes from the wallet, " : ""}the account has only ${write(has)}.`;
  }
}

/** The grant and the funds of a workflow, published or not. @param {Snapshot} chain @param {Pick<Workflow, "account" | "triggers">} workflow @param {readonly Call[]} steps @param {unknown} redemption a script's */
export async function fundsOf(chain, { account, triggers }, steps, redemption) {
  const grant = await grantStatus(chain, isHex(redemption) ? [redemption] : steps.map((step) => step.data));
  // Other triggers may wait for the funds to arrive.
  const isScheduled = !triggers.some(({ kind }) => kind === Kind.event || kind === Kind.condition);
  return { grant, problem: grant && GRANT_PROBLEMS[grant.state], lack: isScheduled ? await shortfall(chain, account, steps, grant) : undefined };
}

/** @param {Snapshot} chain @param {Publication} publication @param {PublishedWorkflow["state"]} state @returns {Promise<Health>} */
export async function healthOf(chain, publication, state) {
  const { workflow, args } = publication;
  const [detached, gas, steps] = await Promise.all([isDetached(chain, workflow.account), gasProblems(chain, publication), stepsOf(chain, publication)]);
  const { grant, problem, lack } = await fundsOf(chain, workflow, steps, Object(args.grant).data);
  const hindrances = [detached && "The wallet no longer delegates to code with Ditto's validator module.", ...gas, problem, state === "active" && lack];
  return { hindrances: hindrances.filter((text) => typeof text === "string"), grant };
}
