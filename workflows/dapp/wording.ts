// The sentences that users read. The package's own messages are for developers, so they appear only under "Details".
import type { ClosingPlan, Diagnostic, OpenGrant, Plan } from "@ditto/workflow/actions";
import { formatEther, formatUnits } from "viem";
import { Refusal } from "./input";
import type { Payment } from "./payment";
import { CURRENCY } from "./settings";

/** EIP-1193's code for a request that the user declined. */
const DECLINED = 4001;
export const NO_FUNDS = "Your wallet has too little for this payment.";

/** By importance. */
const PROBLEMS: Record<string, string> = {
  duplicate: "You already have a payment like this one, and both will be paid.",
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
export const number = (amount: bigint, decimals: number) => formatUnits(amount, decimals).replace(/^\d+/, (whole) => BigInt(whole).toLocaleString("en"));
export const ether = (wei: bigint) => `${Number(formatEther(wei)).toLocaleString("en", { maximumSignificantDigits: 4 })} ${CURRENCY}`;
const limit = ({ text }: OpenGrant) => text.replace(/ from wallet \S+/, "");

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

/** What the user agrees to, in three sentences. */
export function summary({ to, period }: Payment, amount: string, plan: Plan & { firstRun?: number }): string[] {
  const [own, ...others] = (plan.grants ?? []).map(limit);
  const start = plan.firstRun === undefined ? "" : ` from ${date(plan.firstRun)}`;
  const delay = plan.diagnostics?.some(({ code }) => code === "grant_wait") ? " (at times up to three days late)" : "";
  const earlier = others.length > 0 ? `, besides ${list(others)} that you allowed before` : "";
  const deposit = plan.transactions.reduce((sum, { value }) => sum + value, 0n);
  return [
    `You pay ${amount} to ${to} every ${period}${delay},${start} until you cancel.`,
    `Ditto can take ${own} from your wallet${earlier}.`,
    deposit > 0n ? `You deposit ${ether(deposit)} for network fees, and get the rest back when you close your account.` : "Your deposit pays the network fees.",
  ];
}

export function refund({ deposit, returned }: ClosingPlan): string {
  const funds = returned.map(({ token, amount, text }) => (token ? text : ether(amount)));
  if (deposit > 0n) funds.push(`your deposit of ${ether(deposit)}`);
  return funds.length > 0 ? `Your wallet gets back ${list(funds)}.` : "The account has nothing to return.";
}

/** What closing an account leaves behind. */
export function leftovers({ stuck, grants = [], allowances }: Pick<ClosingPlan, "stuck" | "grants" | "allowances">): string[] {
  return [
    ...stuck.map(({ text }) => `${text} cannot be moved now. Close the account again later.`),
    ...grants.map(({ text }) => `A spending limit remains: ${text}. Revoke it in that wallet.`),
    ...allowances.map(({ text }) => `An allowance remains: ${text}.`),
  ];
}

const isDeclined = (error: unknown): boolean => Boolean(error) && (Object(error).code === DECLINED || isDeclined(Object(error).cause));

export function failure(error: unknown): { sentence: string; details: string[] } {
  if (error instanceof Refusal) return { sentence: error.message, details: [] };
  if (isDeclined(error)) return { sentence: "You declined in your wallet.", details: [] };
  const { shortMessage, message } = Object(error);
  return { sentence: "That did not finish. Check your wallet and your payments before you try again.", details: [String(shortMessage ?? message ?? error)] };
}
