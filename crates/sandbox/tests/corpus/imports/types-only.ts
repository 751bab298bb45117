// expect: nothing_to_do
// The compiler removes types before it resolves imports.
import type { Stats } from "node:fs";
export default { run(_: unknown, stats?: Stats) { void stats; } };
