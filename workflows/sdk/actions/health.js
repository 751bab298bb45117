// What keeps a published workflow from running, although its state allows it: crates/author/src/chain/inspect.rs.
import { decodeAbiParameters, isHex, size, slice, stringToHex } from "viem";
import { getBalance, readContract } from "viem/actions";
import { callsType } from "./abi.js";
import { grantStatus } from "./grants.js";
import { STEPS_MAGIC } from "./manifest.js";
import { isDetached } from "./wallet.js";

/** @import { Health } from "./index.js" */
/** @import { Publication, Snapshot } from "./snapshot.js" */

/** @type {Record<string, string>} */
const GRANT_PROBLEMS = {
  expired: "The wallet's permission has expired.",
  revoked: "The wallet's permission was revoked.",
  paused: "MetaMask has paused all permissions on this chain.",
  unusable: "The wallet's permission cannot be redeemed. Is the wallet still a MetaMask smart account?",
};

/** The data of the calls that a workflow is known to make. @param {Snapshot} chain @param {Publication} publication */
async function knownCalls({ client, registry }, { args, workflow }) {
  const { data } = Object(args.grant);
  if (isHex(data)) return [data];
  const [code, magic] = [await readContract(client, { ...registry, functionName: "codeOf", args: [workflow.codeHash] }), stringToHex(STEPS_MAGIC)];
  return code.startsWith(magic) ? decodeAbiParameters(callsType, slice(code, size(magic)))[0].map((step) => step.data) : [];
}

/** @param {Snapshot} chain @param {Publication} publication @returns {Promise<Health>} */
export async function healthOf(chain, publication) {
  const [{ client, blockNumber, entryPoint, baseFee, network }, { account }] = [chain, publication.workflow];
  const paymaster = publication.options.paymaster?.address;
  const [detached, deposit, balance, grant] = await Promise.all([
    isDetached(chain, account),
    readContract(client, { ...entryPoint, functionName: "balanceOf", args: [paymaster ?? account] }),
    paymaster ? 0n : getBalance(client, { address: account, blockNumber }),
    knownCalls(chain, publication).then((calls) => grantStatus(chain, calls)),
  ]);
  const hindrances = [
    detached && "The wallet no longer delegates to code with Ditto's validator module.",
    deposit + balance <= BigInt(network.verificationGas) * baseFee && `The ${paymaster ? "paymaster" : "account"} cannot pay for gas.`,
    grant && GRANT_PROBLEMS[grant.state],
  ];
  return { hindrances: hindrances.filter((text) => typeof text === "string"), grant };
}
