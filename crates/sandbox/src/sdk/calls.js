// Checks a call that a run returns.
import { isHex, show } from "ditto:native";
import { isAccount, maxUint256 } from "ditto:bytes";

const { keys } = Object;

/** A call as JSON. Nothing in it needs an escape. @param {unknown} call @param {string} where */
export function callOf(call, where) {
  if (call === null || typeof call !== "object") throw new TypeError(`${where}: expected { to, value?, data? }, got ${show(call)}`);
  const names = keys(call);
  for (let i = 0; i < names.length; i++) {
    const key = names[i];
    if (key !== "to" && key !== "value" && key !== "data") throw new TypeError(`${where}.${key}: a call has only to, value and data`);
  }
  const { to, value = 0n, data = "0x" } = /** @type {{ to?: unknown, value?: unknown, data?: string }} */ (call);
  if (!isAccount(to)) throw new TypeError(`${where}.to: ${show(to)} is not an address`);
  if (typeof value !== "bigint" || value < 0n || value > maxUint256) {
    throw new TypeError(`${where}.value: ${show(value)} is not a bigint from 0 to 2^256 - 1`);
  }
  if (!isHex(data) || data.length % 2) throw new TypeError(`${where}.data: ${show(data)} is not 0x hex of whole bytes`);
  return `["${to}","${value.toString(16)}","${data}"]`;
}
