// The limits that the chain enforces for a session, as in crates/author/src/workflow/limits.
import { encodeAbiParameters, getAbiItem, size, toHex, zeroAddress } from "viem";
import { FieldError } from "../fields.js";
import { moduleAbi } from "./abi.js";
import { ETHER, TRANSFER } from "./policy.js";

/** @import { Limits } from "./abi.js" */
/** @import { Call } from "./index.js" */
/** @import { Wanted } from "./manifest.js" */
/** @import { Policy } from "./policy.js" */
/** @typedef {Limits["rules"][number]} Rule */

/** Limits of the validator module. */
export const [MAX_RULES, MAX_BUDGETS, MAX_BYTES] = [32, 8, 24_575];
/** Most words that are fixed for steps. Each costs every run gas. */
const MAX_WORDS = 64;
/** What the default fee limit allows besides the calls: gas, and on rollups wei for data. */
const [OVERHEAD_GAS, DATA_FEE, ROLLUPS] = [1_000_000n, 500_000_000_000_000n, [8453, 42_161]];

/** @param {Limits} limits */
export const encodeLimits = (limits) => encodeAbiParameters(getAbiItem({ abi: moduleAbi, name: "limitsOf" }).outputs, [limits]);

/** @param {Limits} limits */
const fits = (limits) => limits.rules.length <= MAX_RULES && limits.budgets.length <= MAX_BUDGETS && size(encodeLimits(limits)) <= MAX_BYTES;

/** @param {bigint} maxValue @param {number} budget @returns {Rule} */
const feeRule = (maxValue, budget) => ({ target: zeroAddress, selector: TRANSFER, maxValue, arguments: [], recipientArgument: 0, recipients: [], budget, amountArgument: ETHER });

/** The command line's estimate, measured with DittoAccount. @param {Limits} limits */
function validationGas({ rules, budgets }) {
  const perRule = rules.reduce((sum, rule) => sum + 2100 + 800 * rule.arguments.length + 300 * rule.recipients.length, 0);
  return 78_000 + perRule + 25_000 * budgets.filter((budget) => budget.maxPerDay > 0n).length;
}

/** One rule for each combination of listed values; `undefined` if the module has no room. @param {Policy} policy @returns {Limits | undefined} */
function written({ entries, feesPerDay }) {
  const [rules, budgets] = [/** @type {Rule[]} */ ([]), /** @type {Limits["budgets"][number][]} */ ([])];
  for (const { rule, bounds, budget } of entries) {
    const listed = bounds.find((bound) => bound.isAddress && bound.ranges.length > 1);
    /** @type {Rule["arguments"][]} */
    let combinations = [[]];
    for (const { number, ranges } of bounds.filter((bound) => bound !== listed)) {
      if (combinations.length * ranges.length > MAX_RULES) return undefined;
      combinations = combinations.flatMap((before) => ranges.map((range) => [...before, { number, ...range }]));
    }
    const recipients = listed?.ranges.map(({ least }) => toHex(least, { size: 20 })) ?? [];
    const shared = { ...rule, recipientArgument: listed?.number ?? 0, recipients, budget: budget ? budgets.push(budget.limit) : 0, amountArgument: budget?.argument ?? 0 };
    rules.push(...combinations.map((combination) => ({ ...shared, arguments: combination })));
  }
  if (feesPerDay !== undefined) rules.push(feeRule(feesPerDay, budgets.push({ maxPerOperation: feesPerDay, maxPerDay: feesPerDay })));
  return fits({ rules, budgets }) ? { rules, budgets } : undefined;
}

/** Adds the limits on an operation's ether and fee. @param {Limits} own @param {Wanted} wanted @returns {Limits} */
function withDefaults(own, { policy, options: { paymaster }, chainId }) {
  let { rules, budgets } = own;
  const sending = rules.filter((rule) => rule.budget === 0 && rule.maxValue > 0n);
  if (sending.length > 0 && budgets.length < MAX_BUDGETS) {
    budgets = [...budgets, { maxPerOperation: policy.maxValue, maxPerDay: 0n }];
    rules = rules.map((rule) => (sending.includes(rule) ? { ...rule, budget: budgets.length, amountArgument: ETHER } : rule));
  }
  if (policy.feesPerDay === undefined && rules.length < MAX_RULES) {
    const gas = policy.callGas + OVERHEAD_GAS + BigInt(paymaster ? paymaster.verification_gas + paymaster.post_op_gas : 0);
    rules = [...rules, feeRule(gas * policy.feePerGas + (ROLLUPS.includes(chainId) ? DATA_FEE : 0n), 0)];
  }
  return fits({ rules, budgets }) ? { rules, budgets } : own;
}

/** Requires the exact arguments of steps, as far as there is room. @param {Limits} limits @param {Call[]} steps @param {number} gas */
function withSteps(limits, steps, gas) {
  return limits.rules.reduceRight((before, rule, index) => {
    const limited = [...rule.arguments.map(({ number }) => number), ...(rule.recipients.length > 0 ? [rule.recipientArgument] : [])];
    /** @type {Map<string, Rule>} */
    const exact = new Map();
    for (const { data } of steps.filter(({ to, data }) => to === rule.target && data.startsWith(rule.selector))) {
      const words = (data.slice(rule.selector.length).match(/.{64}/g) ?? []).map((digits) => BigInt(`0x${digits}`));
      const fixed = words.map((word, number) => ({ number, least: word, most: word })).filter(({ number }) => !limited.includes(number));
      exact.set(`${fixed.map(({ least }) => least)}`, { ...rule, arguments: [...rule.arguments, ...fixed] });
    }
    if (exact.size === 0) return before;
    const narrower = { budgets: before.budgets, rules: before.rules.toSpliced(index, 1, ...exact.values()) };
    const words = narrower.rules.reduce((sum, one) => sum + one.arguments.length + one.recipients.length, 0);
    return narrower.rules.length <= MAX_RULES && words <= MAX_WORDS && validationGas(narrower) <= gas ? narrower : before;
  }, limits);
}

/**
 * The defaults give way where they would stop a workflow. The author's own limits never do, and a session loses its limits only on request.
 * @param {Wanted} wanted @param {Limits | undefined} current `undefined` if the module supports none @param {number} gas @param {string[]} warnings
 */
export function limitsOf(wanted, current, gas, warnings) {
  const { enforce } = wanted.policy;
  if (!current && enforce) throw new FieldError("policy", "this network's validator module cannot enforce limits");
  const isRequired = enforce ?? Boolean(current?.rules.length);
  const own = current && enforce !== false ? written(wanted.policy) : undefined;
  if (!own && isRequired) throw new FieldError("policy.allow", `the chain takes ${MAX_RULES} rules and ${MAX_BUDGETS} budgets: allow fewer calls or values`);
  const limits = own && withDefaults(own, wanted);
  if (!limits || (!isRequired && validationGas(limits) > gas)) {
    warnings.push("The chain does not enforce this policy: only the operators do.");
    return undefined;
  }
  if (validationGas(limits) > gas) warnings.push("The network's verification gas may be too low for these limits; then nothing executes.");
  return withSteps(limits, wanted.steps, gas);
}
