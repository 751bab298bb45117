// Reads what people type.
import { type Address, getAddress, isAddress, isAddressEqual, parseUnits, zeroAddress } from "viem";

/** An error whose message is meant for the user. */
export class Refusal extends Error {}

/** Accepts a decimal point or comma, and refuses what could be a thousands separator. */
export function parseAmount(typed: string, decimals: number): bigint {
  const text = typed.trim();
  const match = /^(\d*)(?:[.,](\d*))?$/.exec(text);
  if (!match || !/\d/.test(text))
    throw new Refusal("Enter an amount such as 9.99 or 9,99, without thousands separators.");
  const [, whole, fraction = ""] = match;
  if (/^[1-9]\d{0,2}$/.test(whole) && fraction.length === 3) {
    const small = fraction.endsWith("0") ? text.slice(0, -1) : `${text}0`;
    throw new Refusal(`${text} can be read in two ways. Enter ${whole}${fraction} or ${small}.`);
  }
  if (fraction.replace(/0+$/, "").length > decimals) throw new Refusal(`Enter at most ${decimals} decimal places.`);
  const amount = parseUnits(`${whole || 0}.${fraction || 0}`, decimals);
  if (amount === 0n) throw new Refusal("Enter an amount above 0.");
  return amount;
}

export function parseRecipient(typed: string, tokens: Address[], own: Address[]): Address {
  const text = typed.trim();
  if (!isAddress(text, { strict: false }))
    throw new Refusal("Enter the recipient's address: 0x and 40 more characters.");
  const hasChecksum = /[a-f]/.test(text) && /[A-F]/.test(text);
  if (hasChecksum && getAddress(text) !== text)
    throw new Refusal("The recipient's address has a typing error. Copy it again.");
  const isAmong = (addresses: Address[]) => addresses.some((address) => isAddressEqual(address, text));
  if (isAmong(tokens))
    throw new Refusal("That is the address of a token, where payments are lost. Enter the recipient's wallet.");
  if (isAmong([zeroAddress])) throw new Refusal("Nobody owns that address, so payments to it are lost.");
  if (isAmong(own)) throw new Refusal("That is your own address. Enter the recipient's.");
  return getAddress(text);
}

/** The local date, as a date field has it. */
export function today(): string {
  const now = new Date();
  return new Date(now.getTime() - now.getTimezoneOffset() * 60_000).toISOString().slice(0, 10);
}

/** The morning of a later day, or undefined for today. */
export function parseStart(day: string): Date | undefined {
  if (!/^\d{4}-\d\d-\d\d$/.test(day) || day < today())
    throw new Refusal("Choose today or a later day for the first payment.");
  return day === today() ? undefined : new Date(`${day}T09:00`);
}
