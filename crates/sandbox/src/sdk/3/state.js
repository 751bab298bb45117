// State between runs: read from the registry before `run`, and saved by the operation's last call.
//
// It is stored as JSON with sorted keys, so equal values have equal bytes. The bigint 5n is written "5n"; a string of that
// form gets one more "n".
import { deepFreeze, show } from "ditto:native";
import { decodeAbiParameters, encodeAbiParameters } from "ditto:abi";
import { hexToString, size, stringToHex } from "ditto:bytes";

const { keys, getPrototypeOf } = Object;
const { isArray } = Array;
const { parse, stringify } = JSON;

/** The registry's MAX_STATE. */
const MAX_BYTES = 256;
/** Ends a cycle long before the stack does, whose size depends on the build. */
const MAX_DEPTH = 8;
/** Selectors of stateOf(address,address) and saveState(address,bytes). */
const [STATE_OF, SAVE_STATE] = ["0x4d8e9270", "0x5c350168"];
const [ADDRESS, BYTES] = [{ type: "address" }, { type: "bytes" }];
const LIKE_BIGINT = /^-?[0-9]+n+$/;

/** Reads the state. Authors' tools can pass `bytes` in its place. */
export async function load(ctx, { chain, registry, sessionKey, bytes }) {
  if (bytes === undefined) {
    const data = STATE_OF + encodeAbiParameters([ADDRESS, ADDRESS], [ctx.account, sessionKey]).slice(2);
    const returned = await ctx.chain(BigInt(chain)).call({ to: registry, data });
    [bytes] = decodeAbiParameters([BYTES], returned.data);
  }
  return { bytes, value: decode(bytes) };
}

/** Converts a result of the form { calls, state } to calls, and leaves any other as it is. */
export function callsOf(result, savedBytes, { registry, sessionKey }) {
  if (result === null || typeof result !== "object" || isArray(result)) return result;
  const unknown = keys(result).find((key) => key !== "calls" && key !== "state");
  if (unknown !== undefined || !isPlain(result)) {
    throw new TypeError(`run must return an array of calls, { calls, state } or nothing, not ${show(result)}`);
  }
  const { calls = [], state } = result;
  if (!isArray(calls)) throw new TypeError(`calls: ${show(calls)} is not an array`);
  const bytes = state === undefined ? savedBytes : encode(state);
  if (bytes === savedBytes) return calls;
  const data = SAVE_STATE + encodeAbiParameters([ADDRESS, BYTES], [sessionKey, bytes]).slice(2);
  return [...calls, { to: registry, data }];
}

export function decode(bytes) {
  if (bytes === "0x") return undefined;
  try {
    return deepFreeze(parse(hexToString(bytes), revive));
  } catch {
    throw new Error("the saved state is not JSON: clear it with `workflow publish --reset-state`");
  }
}

function revive(_, value) {
  if (typeof value !== "string" || !LIKE_BIGINT.test(value)) return value;
  return value.endsWith("nn") ? value.slice(0, -1) : BigInt(value.slice(0, -1));
}

export function encode(state) {
  if (state === null) return "0x";
  const bytes = stringToHex(jsonOf(state, "state", 0));
  checkSize(size(bytes));
  return bytes;
}

function checkSize(length) {
  if (length > MAX_BYTES) throw new RangeError(`state: it has more than ${MAX_BYTES} bytes as JSON`);
}

function isPlain(value) {
  const prototype = getPrototypeOf(value);
  return prototype === Object.prototype || prototype === null;
}

/** Refuses every value that would not read back as it is. */
function jsonOf(value, path, depth) {
  if (typeof value === "bigint") return `"${value}n"`;
  if (typeof value === "string") return stringify(LIKE_BIGINT.test(value) ? `${value}n` : value);
  if (value === null || typeof value === "boolean" || Number.isFinite(value)) return stringify(value);
  const isList = isArray(value);
  if (typeof value !== "object" || !(isList || isPlain(value))) {
    const what = typeof value === "object" ? "an instance of a class, such as a Date, Map or Promise," : show(value);
    throw new TypeError(`${path}: ${what} cannot be saved`);
  }
  if (depth === MAX_DEPTH) throw new RangeError(`${path}: it is nested more than ${MAX_DEPTH} levels deep`);
  let text = "";
  for (const key of isList ? value.keys() : keys(value).sort()) {
    const item = value[key];
    if (isList) text += `,${jsonOf(item, `${path}[${key}]`, depth + 1)}`;
    else if (item !== undefined) text += `,${stringify(key)}:${jsonOf(item, `${path}.${key}`, depth + 1)}`;
    checkSize(text.length);
  }
  return isList ? `[${text.slice(1)}]` : `{${text.slice(1)}}`;
}
