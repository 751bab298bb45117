// The results that a script may return, checked by `tsc`: each expected error must occur.
import { type Call, type Context, type Item, type RunResult, type StateResult, defineWorkflow } from "@ditto/workflow";

declare const calls: readonly Call[];
declare const items: readonly Item[];
declare const ctx: Context<unknown, number>;

defineWorkflow({ run: () => ({ items: ["text", 1, 2n].map((key) => ({ key, calls })) }) });
defineWorkflow<unknown, number>({ run: async () => ({ items, calls, state: 1 }) });
defineWorkflow({ run: ({ moreEvents }) => (moreEvents ? { items } : { calls }) });

// Code that names the types of results, as a script and as a caller.
declare const named: RunResult | StateResult<number>;
const workflow = defineWorkflow<unknown, number>({ run: () => named });
workflow.run(ctx) satisfies typeof named | Promise<typeof named>;

// @ts-expect-error An item needs a key, also beside valid calls.
defineWorkflow({ run: () => ({ calls, items: [{ calls }] }) });
// @ts-expect-error An object is no key.
defineWorkflow({ run: () => ({ items: [{ key: {}, calls }] }) });
// @ts-expect-error A call is no item.
defineWorkflow({ run: () => ({ items: calls }) });
// @ts-expect-error The state has another type.
defineWorkflow<unknown, number>({ run: () => ({ items, state: "1" }) });
