// Finds approvals among steps that outlive the run: the spender can take the tokens even after a cancellation.
import { decodeFunctionData, getAddress, maxUint256, parseAbi } from "viem";
import { paymentsOf } from "./payments.js";

/** @import { Call } from "./index.js" */

/** From this amount on, an approval is meant to have no limit: some tokens have 96 bits for it. */
const UNLIMITED = 1n << 95n;
const abi = parseAbi([
  "function approve(address, uint256)",
  "function increaseAllowance(address, uint256)",
  "function increaseApproval(address, uint256)",
  "function approveDelegation(address, uint256)",
  "function setApprovalForAll(address, bool)",
  "function setOperator(address, bool)",
  "function authorizeOperator(address)",
  // Permit2
  "function approve(address, address, uint160, uint48)",
]);

/** @param {Call} step */
function approvalOf({ to, data }) {
  try {
    const { functionName, args } = decodeFunctionData({ abi, data });
    const [token, spender, value = true] = args.length === 4 ? args : [getAddress(to), ...args];
    return { to, token, spender, amount: typeof value === "boolean" ? BigInt(value) * maxUint256 : BigInt(value), adds: functionName.startsWith("increase") };
  } catch {
    return undefined;
  }
}

/** A limited approval counts only if no later step could spend it. @param {readonly Call[]} steps */
export function* lastingApprovals(steps) {
  const approvals = steps.map(approvalOf);
  for (const [index, one] of approvals.entries()) {
    const later = approvals.slice(index + 1);
    if (!one?.amount || later.some((other) => other?.to === one.to && other.token === one.token && other.spender === one.spender && !other.adds)) continue;
    if (one.amount < UNLIMITED && steps.some((step, at) => at > index && !approvals[at] && paymentsOf([step]).size === 0)) continue;
    const amount = one.amount < UNLIMITED ? `${one.amount} units` : "an unlimited amount";
    yield `After \`steps[${index}]\`, ${one.spender} may take ${amount} of ${one.token} at any time, even after a cancellation.`;
  }
}
