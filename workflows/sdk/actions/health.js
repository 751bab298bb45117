// What keeps a published workflow from running, although its state allows it: crates/author/src/chain/inspect.rs.
import { decodeAbiParameters, erc20Abi, formatUnits, isAddressEqual, isHex, size, slice, stringToHex } from "viem";
import { getBalance, readContract } from "viem/actions";
import { Kind, callsType, policyType } from "./abi.js";
import { MANAGER, grantStatus, redeemedAmount } from "./grants.js";
import { STEPS_MAGIC } from "./manifest.js";
import { paymentsOf } from "./payments.js";
import { unitOf } from "./permits.js";
import { optional } from "./snapshot.js";
import { isDetached } from "./wallet.js";

/** @import { Address } from "viem" */
/** @import { Call, GrantStatus, Health, PublishedWorkflow } from "./index.js" */
/** @import { Publication, Snapshot } from "./snapshot.js" */

/** @type {Record<string, string>} */
const GRANT_PROBLEMS = {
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

/** @param {Snapshot} chain @param {Address | undefined} token @param {Address} address */
const balanceOf = ({ client, blockNumber }, token, address) =>
  token ? optional(readContract(client, { address: token, abi: erc20Abi, blockNumber, functionName: "balanceOf", args: [address] })) : getBalance(client, { address, blockNumber });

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
    const isGranted = grant && redemption && grant.token?.toLowerCase() === token;
    const [own, inWallet = 0n] = await Promise.all([balanceOf(chain, token, account), isGranted ? balanceOf(chain, token, grant.wallet) : 0n]);
    const taken = isGranted ? redeemedAmount(redemption.data) : 0n;
    const has = (own ?? needed) + (inWallet < taken ? inWallet : taken);
    if (has >= needed) continue;
    const { write } = await unitOf(chain, token);
    return `Its next payment needs ${write(needed)}, and ${isGranted ? "the wallet and the account have" : "the account has"} only ${write(has)}.`;
  }
}

/** @param {Snapshot} chain @param {Publication} publication @param {PublishedWorkflow["state"]} state @returns {Promise<Health>} */
export async function healthOf(chain, publication, state) {
  const { account, triggers } = publication.workflow;
  const [detached, gas, steps] = await Promise.all([isDetached(chain, account), gasProblems(chain, publication), stepsOf(chain, publication)]);
  const { data } = Object(publication.args.grant);
  const grant = await grantStatus(chain, isHex(data) ? [data] : steps.map((step) => step.data));
  // Other triggers may wait for the funds to arrive.
  const isScheduled = state === "active" && !triggers.some(({ kind }) => kind === Kind.event || kind === Kind.condition);
  const hindrances = [
    detached && "The wallet no longer delegates to code with Ditto's validator module.",
    ...gas,
    grant && GRANT_PROBLEMS[grant.state],
    isScheduled && (await shortfall(chain, account, steps, grant)),
  ];
  return { hindrances: hindrances.filter((text) => typeof text === "string"), grant };
}
