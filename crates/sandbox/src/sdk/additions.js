// The optional features of a run: state, feeds, and the items that earlier operations have handled.
import { feedsOf } from "ditto:feeds";
import { hasItems, withoutItems } from "ditto:items";
import { raw } from "ditto:native";
import { callsOf, load } from "ditto:state";

const { freeze, defineProperty } = Object;
const { parse } = JSON;

/** @import { Context, Store } from "ditto:state" */
/** @typedef {{ state?: Store, feeds?: Parameters<typeof feedsOf>[0], handled?: string[] }} Additions */

/** @type {Additions | undefined} */
let additions;
/** @type {{ bytes: string, value: unknown } | undefined} The state at the pin, once it is read. */
let saved;

/**
 * Begins a run, and returns its `ctx`.
 * @param {Context} base @param {string | undefined} text The additions as JSON, if there are any.
 */
export function withAdditions(base, text) {
  additions = text === undefined ? undefined : parse(text);
  saved = undefined;
  if (additions === undefined) return base;
  const { state, feeds } = additions;
  const context = { ...base, ...(feeds && feedsOf(feeds)) };
  // A getter, because the value arrives after `ctx` is frozen.
  if (state) defineProperty(context, "state", { get: () => saved?.value, enumerable: true });
  return freeze(context);
}

export function hasAdditions() {
  return additions !== undefined;
}

/**
 * Reads the state before the workflow runs, and converts a result with state to calls.
 * @param {{ run(ctx: Context): unknown }} definition @param {Context} ctx @param {number} outputLimit
 */
export async function runWithAdditions(definition, ctx, outputLimit) {
  if (!additions?.state) return definition.run(ctx);
  saved = await load(ctx, additions.state);
  const result = await definition.run(ctx);
  try {
    const flat = hasItems(result) ? withoutItems(result, additions.handled ?? [], outputLimit) : result;
    return callsOf(flat, saved.bytes, additions.state);
  } catch (error) {
    return raw.op_end("bad_output", `${/** @type {Error} */ (error)?.message}`);
  }
}

/**
 * Converts a result with items to calls, and leaves any other as it is.
 * @param {unknown} result @param {number} outputLimit
 */
export function callsOfList(result, outputLimit) {
  if (!hasItems(result)) return result;
  const { calls, state } = withoutItems(result, additions?.handled ?? [], outputLimit);
  if (state !== undefined) throw new TypeError("state: the manifest needs `state = true`");
  return calls;
}
