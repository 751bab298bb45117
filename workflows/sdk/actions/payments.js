// Reads what calls pay, and what an address has.
import { erc20Abi, size } from "viem";
import { getBalance, readContract } from "viem/actions";

/** @import { Address, Hex } from "viem" */
/** @import { Call } from "./index.js" */
/** @import { Snapshot } from "./snapshot.js" */

/** The selectors of ERC-20's `transfer` and `approve`. */
export const [TOKEN_TRANSFER, APPROVE] = ["0xa9059cbb", "0x095ea7b3"];

/** The whole words after a call's selector. @param {Hex} data */
export const wordsOf = (data) => (data.slice(TOKEN_TRANSFER.length).match(/.{64}/g) ?? []).map((digits) => BigInt(`0x${digits}`));

/** The sums by token in lower case, with `undefined` for ether. Empty unless every call is a plain transfer. @param {readonly Call[]} calls */
export function paymentsOf(calls) {
  /** @type {Map<Address | undefined, bigint>} */
  const sums = new Map();
  for (const { to, value, data } of calls) {
    if (data !== "0x" && !(data.startsWith(TOKEN_TRANSFER) && size(data) === 68 && value === 0n)) return /** @type {typeof sums} */ (new Map());
    const token = data === "0x" ? undefined : /** @type {Address} */ (to.toLowerCase());
    sums.set(token, (sums.get(token) ?? 0n) + (token ? wordsOf(data)[1] : value));
  }
  return sums;
}

/** In a token, or in ether; `undefined` if the token's is unknown. @param {Snapshot} chain @param {Address | undefined} token @param {Address} address */
export const balanceOf = ({ client, blockNumber }, token, address) =>
  token ? readContract(client, { address: token, abi: erc20Abi, blockNumber, functionName: "balanceOf", args: [address] }).catch(() => undefined) : getBalance(client, { address, blockNumber });
