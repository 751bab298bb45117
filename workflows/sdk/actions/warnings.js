// Finds the probable mistakes that `workflow publish` warns of, as far as they show without running a script.
import { decodeAbiParameters, formatUnits, getAddress, hexToString, pad, toEventSelector, toHex } from "viem";
import { getCode } from "viem/actions";
import { Kind, conditionType, eventType } from "./abi.js";
import { lastingApprovals } from "./approvals.js";
import { doubtsOf } from "./cron.js";
import { fundsOf } from "./health.js";
import { TOKEN_TRANSFER, wordsOf } from "./payments.js";
import { decimalsOf, ether } from "./permits.js";
import { ETHER, TRANSFER } from "./policy.js";
import { abiItem } from "./values.js";

/** @import { AbiFunction, Address } from "viem" */
/** @import { Call, Manifest } from "./index.js" */
/** @import { Wanted } from "./manifest.js" */
/** @import { Parameter } from "./values.js" */
/** @import { Snapshot } from "./snapshot.js" */

const GWEI = 10n ** 9n;
/** A fee cap below a thousandth of a gwei lacks its unit. One above this multiple of the fee, or of a gwei, protects nothing. */
const [LEAST_CAP, TOO_HIGH] = [10n ** 6n, 100n];
/** Addresses below this one are precompiles, which have no code. */
const PRECOMPILED = 0x1_0000n;
const HOUR_MS = 3_600_000;
/** `amountOutMinimum`, `minReturn`, `min_dy` and the like. */
const MINIMUM = /(^_*min|Min)(imum|(?![a-z]))|_min/;
const TRANSFER_TOPIC = toEventSelector("Transfer(address,address,uint256)");

/** @param {Wanted} wanted */
const filtersOf = ({ workflow }) => workflow.triggers.filter(({ kind }) => kind === Kind.event).map(({ data }) => decodeAbiParameters(eventType, data)[0]);

/** The events and conditions. Each begins with its chain and its contract. @param {Wanted} wanted */
const watchedOf = (wanted) => [...filtersOf(wanted), ...wanted.workflow.triggers.filter(({ kind }) => kind === Kind.condition).map(({ data }) => decodeAbiParameters(conditionType, data)[0])];

/** @param {Snapshot} chain @param {Wanted} wanted @param {Manifest} manifest */
function* ofTriggers({ network }, wanted, manifest) {
  const { triggers } = wanted.workflow;
  for (const { kind, data } of triggers) if (kind === Kind.cron) yield* doubtsOf(hexToString(data));
  if (!wanted.options.crossing && triggers.every(({ kind }) => kind === Kind.condition)) {
    yield "It runs again and again while its condition holds. If a run does not end that, set `interval`, `count` or `once_per_crossing`.";
  }
  const interval = Number(manifest.interval ?? 0);
  if (interval >= HOUR_MS && interval % 1000 === 0) yield `An \`interval\` of ${interval} seconds is ${Math.floor(interval / 86_400)} days: are these milliseconds?`;
  for (const id of new Set(watchedOf(wanted).map(([id]) => Number(id)))) {
    if (network.chains?.length && !network.chains.includes(id)) yield `Chain ${id} is not one that the network follows, so a trigger there never fires.`;
  }
}

/** Whether the token transfers among the steps make the next run due. @param {Wanted} wanted */
function triggersItself(wanted) {
  const transfers = wanted.steps.filter(({ data }) => data.startsWith(TOKEN_TRANSFER));
  const fired = filtersOf(wanted).map(([id, contract, topic, filters]) =>
    transfers.some(({ to, data }) => {
      const topics = [pad(wanted.workflow.account), toHex(wordsOf(data)[0] ?? 0n, { size: 32 })];
      const passes = filters.every((values, index) => values.length === 0 || values.includes(topics[index]));
      return passes && Number(id) === wanted.chainId && contract.toLowerCase() === to && topic === TRANSFER_TOPIC;
    }),
  );
  return fired.includes(true) && (wanted.options.any_event || !fired.includes(false));
}

/** @param {Wanted["policy"]["entries"][number]} entry @param {Call} step */
function covers({ rule, bounds }, { to, data }) {
  const words = wordsOf(data);
  const isWithin = bounds.every(({ number, ranges }) => ranges.some(({ least, most }) => words[number] >= least && words[number] <= most));
  return rule.target === to && rule.selector === (data === "0x" ? TRANSFER : data.slice(0, TRANSFER.length)) && isWithin;
}

/** The names of the minimums that are zero. @param {readonly Parameter[]} parameters @param {unknown} values @returns {string[]} */
const zeroMinimums = (parameters, values) =>
  parameters.flatMap(({ name = "", type, components }, index) => {
    const value = Object(values)[Array.isArray(values) ? index : name];
    if (type === "tuple") return zeroMinimums(components ?? [], value);
    return /^uint\d*$/.test(type) && MINIMUM.test(name) && BigInt(value) === 0n ? [name] : [];
  });

/** @param {Wanted} wanted @param {Manifest} manifest */
function* ofSteps(wanted, manifest) {
  const { steps, policy } = wanted;
  yield* lastingApprovals(steps);
  for (const [index, { abi, args = [] }] of (manifest.steps ?? []).entries()) {
    const inputs = abi === "" ? [] : /** @type {AbiFunction} */ (abiItem("steps", "function", abi)).inputs;
    for (const name of zeroMinimums(inputs, args)) yield `\`${name}\` of \`steps[${index}]\` is 0, so whoever sees the operation coming can take nearly all of it.`;
  }
  /** @type {Map<object, bigint>} */
  const spent = new Map();
  for (const [index, step] of steps.entries()) {
    const [entry, words] = [policy.entries.find((entry) => covers(entry, step)), wordsOf(step.data)];
    if (!entry || step.value > entry.rule.maxValue) yield `The policy does not allow \`steps[${index}]\`, so nothing executes.`;
    if (entry?.budget) {
      const { argument, limit } = entry.budget;
      const [before, amount] = [spent.get(entry) ?? 0n, argument === ETHER ? step.value : (words[argument] ?? 0n)];
      spent.set(entry, before + amount);
      if (before <= limit.maxPerOperation && before + amount > limit.maxPerOperation) yield `\`steps[${index}]\` exceeds its budget, so nothing executes.`;
    }
  }
  const total = steps.reduce((sum, { value }) => sum + value, 0n);
  if (total > policy.maxValue) yield `The policy does not allow the ${ether(total)} that the steps send together, so nothing executes.`;
  if (triggersItself(wanted)) yield "It triggers itself: each payment emits the event that makes the next one due. Narrow the trigger's `filter`.";
}

/** @param {Snapshot} chain @param {Wanted} wanted @param {string} code */
function* ofSettings({ leastFee }, { policy, options, grant }, code) {
  const [cap, fee] = [policy.feePerGas, leastFee].map((wei) => `${formatUnits(wei, 9)} gwei`);
  if (policy.feePerGas < leastFee || policy.feePerGas < LEAST_CAP) yield `\`policy.max_fee_per_gas\` is ${cap}, and the chain asks ${fee} now: nothing runs until that falls.`;
  if (policy.feePerGas > leastFee * TOO_HIGH && policy.feePerGas > GWEI * TOO_HIGH) yield `\`policy.max_fee_per_gas\` is ${cap}, and the chain asks ${fee} now: write the most that you are ready to pay.`;
  if (!options.feeds && /ctx\.(feed|pyth)\(/.test(code)) yield "The code reads a feed, but the manifest declares none.";
  if (!options.state && code.includes("ctx.state")) yield "`ctx.state` is always undefined: set `state: true`.";
  if (!grant && policy.entries.some(({ name }) => name === "redeemDelegations")) {
    yield "No limit can look into `redeemDelegations`, so a quorum of operators may be able to send the wallet's funds anywhere: use `grant`.";
  }
}

/** @param {Snapshot} chain @param {Wanted} wanted @param {Manifest} manifest */
async function ofContracts(chain, wanted, manifest) {
  const { policy, grant, steps, workflow, chainId } = wanted;
  const { problem, lack } = await fundsOf(chain, workflow, grant && steps.length > 0 ? [grant.redeem, ...steps] : steps, grant?.redeem.data);
  const found = [problem, lack].filter((text) => text !== undefined);
  const called = policy.entries.filter(({ rule }) => rule.selector !== TRANSFER).map(({ rule }) => rule.target);
  const watched = watchedOf(wanted).filter(([id]) => Number(id) === chainId).map(([, address]) => getAddress(address));
  // One at a time, because public endpoints limit bursts.
  for (const address of new Set([...called.map((target) => getAddress(target)), ...watched].filter((one) => BigInt(one) >= PRECOMPILED))) {
    if (!(await getCode(chain.client, { address, blockNumber: chain.blockNumber }))) found.push(`There is no contract at ${address}: is a digit wrong?`);
  }
  for (const [index, { target, budget }] of manifest.policy.allow.entries()) {
    if (budget?.amount === undefined || !/eth/i.test(`${budget.per_run} ${budget.per_day}`)) continue;
    const decimals = (await decimalsOf(chain, /** @type {Address} */ (target.toLowerCase()))) ?? 18;
    if (decimals !== 18) found.push(`\`policy.allow[${index}].budget\` is written in ether, but the token has ${decimals} decimals: write it in the smallest unit.`);
  }
  return found;
}

/** @param {Snapshot} chain @param {Wanted} wanted @param {{ manifest: Manifest, code?: string }} parameters */
export async function warningsOf(chain, wanted, { manifest, code = "" }) {
  return [...new Set([...ofTriggers(chain, wanted, manifest), ...ofSteps(wanted, manifest), ...ofSettings(chain, wanted, code), ...(await ofContracts(chain, wanted, manifest))])];
}
