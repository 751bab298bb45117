// Extends the second edition's `ctx` and results. A run without additions is left to that driver.
import { feedsOf } from "ditto:feeds";
import { raw } from "ditto:native";
import { drive as driveSecond, prepare as prepareSecond } from "ditto:second-driver";
import { callsOf, load } from "ditto:state";

export { answer } from "ditto:reads";

const { freeze, defineProperty } = Object;
const { parse } = JSON;

let additions;
let ctx;
/** The state at the pin, once it is read. */
let saved;

/** Takes the second driver's operands, and then the additions as JSON if there are any. */
export function prepare(...operands) {
  const text = operands[prepareSecond.length];
  const base = prepareSecond(...operands);
  additions = text === undefined ? undefined : parse(text);
  saved = undefined;
  ctx = additions === undefined ? base : freeze(contextOf(base));
  return ctx;
}

function contextOf(base) {
  const context = { ...base, ...(additions.feeds && feedsOf(additions.feeds)) };
  // A getter, because the value arrives after `ctx` is frozen.
  if (additions.state) defineProperty(context, "state", { get: () => saved.value, enumerable: true });
  return context;
}

export function drive(evaluated, namespace) {
  if (additions === undefined) return driveSecond(evaluated, namespace);
  return driveSecond(evaluated, {
    // The second driver reads this after the module's evaluation, and reports an export that is no workflow.
    get default() {
      const definition = namespace.default;
      const isWorkflow = typeof definition === "object" && typeof definition?.run === "function";
      return isWorkflow ? { run: () => run(definition) } : undefined;
    },
  });
}

async function run(definition) {
  if (!additions.state) return definition.run(ctx);
  saved = await load(ctx, additions.state);
  const result = await definition.run(ctx);
  try {
    return callsOf(result, saved.bytes, additions.state);
  } catch (error) {
    return raw.op_end("bad_output", `${error?.message}`);
  }
}
