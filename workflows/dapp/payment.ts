// A recurring payment as a workflow.
import { type Manifest, monthly } from "@ditto/workflow/actions";
import type { Address } from "viem";
import { MAX_FEE_PER_GAS } from "./settings";

const DAY = 86_400;
/** The periods of the wallet's permission, in seconds. MetaMask has no calendar months. */
export const PERIODS = { day: DAY, week: 7 * DAY, month: 30 * DAY };
/** A monthly schedule must be published before its first time, so this leaves time to confirm. */
const CONFIRMATION_MS = 15 * 60_000;
const LETTERS = "BCDFGHJKLMNPQRSTVWXZ";
const TRANSFER = "transfer(address to, uint256 amount)";

export type Period = keyof typeof PERIODS;

export interface Payment {
  name: string;
  token: Address;
  to: Address;
  amount: bigint;
  period: Period;
  /** Undefined for as soon as possible. */
  start: Date | undefined;
}

/** A workflow replaces the one with the same name, so each payment gets a new one. */
export function newName(period: Period): string {
  const letters = Array.from(crypto.getRandomValues(new Uint8Array(8)), (byte) => LETTERS[byte % LETTERS.length]);
  return `Payment every ${period} (${letters.join("")})`;
}

/** Undefined for a workflow that this dapp did not publish. */
export const periodOf = (name = "") => /^Payment every (day|week|month) /.exec(name)?.[1];

function schedule({ period, start }: Payment) {
  if (period !== "month") return { triggers: [{ every: 1 }], interval: PERIODS[period], valid_after: start };
  return monthly(start ?? new Date(Date.now() + CONFIRMATION_MS), Intl.DateTimeFormat().resolvedOptions().timeZone);
}

export function manifestOf(payment: Payment, account: Address, grant?: Manifest["grant"]): Manifest {
  const { name, token, to, amount } = payment;
  return {
    name,
    account,
    grant,
    ...schedule(payment),
    steps: [{ target: token, abi: TRANSFER, args: [to, amount] }],
    policy: {
      // Under Glamsterdam, the first draw on a grant needs more than the default.
      max_call_gas: grant ? 1_500_000 : undefined,
      max_fee_per_gas: MAX_FEE_PER_GAS,
      allow: [{ target: token, call: TRANSFER, where: { to, amount: { max: amount } } }],
    },
  };
}
