// Says in plain sentences what a publication permits the operators to do.
import { erc20Abi, formatEther, formatUnits, getAddress, maxUint256, toHex } from "viem";
import { readContract } from "viem/actions";
import { LATEST } from "../fields.js";
import { MANAGER } from "./grants.js";
import { APPROVE } from "./payments.js";
import { BENEFICIARIES, ETHER, TRANSFER } from "./policy.js";
import { optional } from "./snapshot.js";

/** @import { Address } from "viem" */
/** @import { Wanted } from "./manifest.js" */
/** @import { Snapshot } from "./snapshot.js" */

const PERIODS = /** @type {const} */ ([[86_400, "day"], [3600, "hour"], [60, "minute"], [1, "second"]]);

/** @param {bigint} wei */
export const ether = (wei) => `${formatEther(wei)} ether`;

/** @param {number} time */
export const date = (time) => `${new Date(time * 1000).toISOString().slice(0, 16).replace("T", " ")} UTC`;

/** @param {number} seconds */
function every(seconds) {
  const [length, name] = PERIODS.find(([length]) => seconds % length === 0) ?? PERIODS[3];
  return seconds === length ? `every ${name}` : `every ${seconds / length} ${name}s`;
}

/** @param {Snapshot} chain @param {Address} token */
export const decimalsOf = ({ client, blockNumber }, token) => optional(readContract(client, { address: token, abi: erc20Abi, blockNumber, functionName: "decimals" }));

/** A token's name, and a function that writes its amounts. Its author chooses the symbol, so the name has the address too. @param {Snapshot} chain @param {Address | undefined} token */
export async function unitOf(chain, token) {
  if (!token) return { name: "ether", write: ether };
  const contract = { address: token, abi: erc20Abi, blockNumber: chain.blockNumber };
  // Some tokens return their symbol as bytes32.
  const [decimals, text] = await Promise.all([decimalsOf(chain, token), readContract(chain.client, { ...contract, functionName: "symbol" }).catch(() => "")]);
  const symbol = text.replace(/[^!-~]/g, "").slice(0, 16) || "tokens";
  return { name: `${symbol} (${getAddress(token)})`, write: (/** @type {bigint} */ units) => (decimals === undefined ? `${units} units` : `${formatUnits(units, decimals)} ${symbol}`) };
}

/** @param {Snapshot} chain @param {Wanted["policy"]["entries"][number]} entry @param {boolean} isEnforced */
async function allowed(chain, { rule: { target, selector, maxValue }, name, bounds, budget }, isEnforced) {
  const beneficiary = BENEFICIARIES[selector];
  const isToken = beneficiary !== undefined;
  const unit = await unitOf(chain, isToken && budget?.argument !== ETHER ? target : undefined);
  const write = isToken || budget?.argument === ETHER ? unit.write : (/** @type {bigint} */ units) => `${units} units`;
  // biome-ignore lint/complexity/useMathMinMax: `Math.max` takes no bigint.
  const most = isToken && bounds.find(({ number }) => number === beneficiary + 1)?.ranges.reduce((high, range) => (range.most > high ? range.most : high), 0n);
  const { maxPerOperation = 0n, maxPerDay = 0n } = budget?.limit ?? {};
  const limits = [
    maxValue > 0n && `${ether(maxValue)} at a time`,
    most && most < maxUint256 && `${write(most)} at a time`,
    maxPerOperation > 0n && maxPerOperation !== maxPerDay && `${write(maxPerOperation)} a run`,
    maxPerDay > 0n && `${write(maxPerDay)} a day`,
  ].filter(Boolean);
  const listed = isEnforced && bounds.find(({ number, isAddress }) => isAddress && number === beneficiary);
  const recipients = listed ? listed.ranges.map(({ least }) => getAddress(toHex(least, { size: 20 }))).join(" or ") : "anybody";
  let action = `call ${name ?? selector} of ${getAddress(target)}`;
  if (selector === TRANSFER) action = `send ether to ${getAddress(target)}`;
  else if (isToken) action = selector === APPROVE ? `let ${recipients} spend ${unit.name}` : `send ${unit.name} to ${recipients}`;
  return `Operators may ${action}${limits.length > 0 ? `: at most ${limits.join(", and ")}` : ""}.`;
}

/** `isEnforced` says that the chain enforces the policy. @param {Snapshot} chain @param {Wanted} wanted @param {boolean} isEnforced */
export async function permitsOf(chain, { grant, policy, options, workflow: { account, validUntil } }, isEnforced) {
  const sentences = [];
  if (grant) {
    const { name, write } = await unitOf(chain, grant.token);
    const period = grant.periodSeconds ? every(grant.periodSeconds) : "in all";
    sentences.push(`Operators may move ${name} from your wallet to your account ${getAddress(account)}: at most ${write(grant.allowance)} ${period}${grant.expiry < LATEST ? `, until ${date(grant.expiry)}` : ""}.`);
  }
  const internal = [chain.registry.address, ...(grant ? [MANAGER] : [])].map((one) => one.toLowerCase());
  for (const entry of policy.entries) {
    const isInternal = internal.includes(entry.rule.target) && ["saveState", "redeemDelegations"].includes(entry.name ?? "");
    if (!isInternal) sentences.push(await allowed(chain, entry, isEnforced));
  }
  const daily = policy.feesPerDay === undefined ? "" : `, and at most ${ether(policy.feesPerDay)} a day`;
  sentences.push(options.paymaster ? "A paymaster pays for the gas." : `The account pays for the gas: at most ${formatUnits(policy.feePerGas, 9)} gwei a unit${daily}.`);
  sentences.push(`This holds until ${validUntil ? `${date(validUntil)}, or until ` : ""}you cancel the workflow.`);
  return sentences;
}
