// The sentences that users read. The package's own messages are for developers, so they appear only under "Details".
import type { ClosingPlan, Diagnostic, preparePublish } from "@ditto/workflow/actions";
import { formatEther, formatUnits } from "viem";
import { Refusal } from "./input";
import { PERIODS, type Payment } from "./payment";
import { CURRENCY } from "./settings";

/** EIP-1193's code for a request that the user declined. */
const DECLINED = 4001;
export const DUPLICATE = "You already have a payment like this one, and both will be paid.";
export const NO_FUNDS = "Your wallet has too little for this payment.";

/** By importance. */
const PROBLEMS: Record<string, string> = {
  duplicate: DUPLICATE,
  suspended: "It has failed several times, so cancel it and set it up again.",
  grant_unusable: "Your wallet does not permit this payment, so it must be set up again.",
  lacks_funds: NO_FUNDS,
  no_gas_funds: "Your deposit does not cover the network fee. Top it up.",
  grant_too_small: "Your wallet's spending limit does not cover the next payment.",
  fee_cap: "Network fees are unusually high, so this payment waits until they fall.",
  budget_spent: "Today's limit is used up, so this payment waits until tomorrow.",
  returns_false: "The token would refuse this payment now.",
  reverts: "The token would refuse this payment now.",
  last_run_reverted: "The last payment failed.",
  overdue: "This payment is late. It may still be made, so cancel it before you pay by hand.",
  fee_headroom: "Your deposit would not cover higher network fees. Top it up.",
};
/** The summary says these in its own words. */
const SUMMARISED = ["grant_open", "grant_wait"];

const list = (items: string[]) => new Intl.ListFormat("en").format(items);
export const short = (address: string) => `${address.slice(0, 6)}…${address.slice(-4)}`;
export const number = (amount: bigint, decimals: number) =>
  formatUnits(amount, decimals).replace(/^\d+/, (whole) => BigInt(whole).toLocaleString("en"));
export const ether = (wei: bigint, digits = 4) =>
  `${Number(formatEther(wei)).toLocaleString("en", { maximumSignificantDigits: digits })} ${CURRENCY}`;
const roughly = (wei: bigint) => `about ${ether(wei, 2)}`;

export function limit(amount: string, periodSeconds: number): string {
  const days = periodSeconds / PERIODS.day;
  return `up to ${amount} every ${days === 1 ? "day" : `${days} days`}`;
}

/** With the time if that is later today. */
export function date(seconds: number): string {
  const time = new Date(seconds * 1000);
  const isSoon = time > new Date() && time.toDateString() === new Date().toDateString();
  return time.toLocaleString("en-GB", { dateStyle: "medium", timeStyle: isSoon ? "short" : undefined });
}

function problem({ code, values }: Diagnostic): string {
  if (code === "grant_unusable" && values.state === "unfunded") return NO_FUNDS;
  if (code === "grant_unusable" && values.state === "paused") return "MetaMask has paused all such payments for now.";
  return PROBLEMS[code] ?? "This payment may not work as intended: see the details.";
}

/** The most important problem, if there is one. The others often follow from it. */
export function mainProblem(diagnostics: Diagnostic[] = []): string[] {
  const relevant = diagnostics.filter(({ severity, code }) => severity !== "note" && !SUMMARISED.includes(code));
  const ranked = Object.keys(PROBLEMS).flatMap((code) => relevant.filter((found) => found.code === code));
  return [...ranked, ...relevant].slice(0, 1).map(problem);
}

export type Preview = Awaited<ReturnType<typeof preparePublish>>;

interface Terms {
  payment: Payment;
  /** With the token's name. */
  amount: string;
  plan: Preview;
  /** The limits of other payments. */
  earlier: string[];
  deposit: bigint;
  setupFee: bigint;
}

/** What the user agrees to, in four paragraphs. */
export function summary({ payment: { to, period }, amount, plan, earlier, deposit, setupFee }: Terms): string[] {
  const { firstRun, fees } = plan;
  if (!fees) throw new Error("the plan was made without `pendingGrant`");
  const start = firstRun === undefined ? "" : ` from ${date(firstRun)}`;
  // February is shorter than the wallet's period.
  const delay = period === "month" ? " (at times up to three days late)" : "";
  const besides = earlier.length > 0 ? `, besides ${list(earlier)} that you allowed before` : "";
  const added =
    deposit > 0n ? `You deposit ${ether(deposit)} for fees, and get the rest back when you close your account. ` : "";
  const runs = `${fees.runsLeft.toLocaleString("en", { maximumSignificantDigits: 2 })} ${fees.runsLeft === 1 ? "payment" : "payments"}`;
  return [
    `You pay ${amount} to ${to} every ${period}${delay},${start} until you cancel.`,
    `Ditto can take ${limit(amount, PERIODS[period])} from your wallet${besides}.`,
    `At today's prices, the network fee is ${roughly(fees.perRun)} for each payment, and ${roughly(setupFee)} to set it up.`,
    `${added}Your deposit covers about ${runs} in total. After that, payments stop until you top it up.`,
  ];
}

export const alsoEnds = (limits: string[]) => limits.map((text) => `This also ends your unused limit of ${text}.`);

export function refund({ deposit, returned }: ClosingPlan): string {
  const funds = returned.map(({ token, amount, text }) => (token ? text : ether(amount)));
  if (deposit > 0n) funds.push(`your deposit of ${ether(deposit)}`);
  return funds.length > 0 ? `Your wallet gets back ${list(funds)}.` : "The account has nothing to return.";
}

/** What closing an account leaves behind. */
export function leftovers({
  stuck,
  grants = [],
  allowances,
}: Pick<ClosingPlan, "stuck" | "grants" | "allowances">): string[] {
  return [
    ...stuck.map(({ text }) => `${text} cannot be moved now. Close the account again later.`),
    ...grants.map(({ text }) => `A spending limit remains: ${text}. Revoke it in that wallet.`),
    ...allowances.map(({ text }) => `An allowance remains: ${text}.`),
  ];
}

const isDeclined = (error: unknown): boolean =>
  Boolean(error) && (Object(error).code === DECLINED || isDeclined(Object(error).cause));

export function failure(error: unknown): { sentence: string; details: string[] } {
  if (error instanceof Refusal) return { sentence: error.message, details: [] };
  if (isDeclined(error)) return { sentence: "You declined in your wallet.", details: [] };
  const { shortMessage, message } = Object(error);
  return {
    sentence: "That did not finish. Check your wallet and your payments before you try again.",
    details: [String(shortMessage ?? message ?? error)],
  };
}
