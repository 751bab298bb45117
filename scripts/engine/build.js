// Writes engine/built/ of a copy of the package: `node scripts/engine/build.js MODULE PACKAGE`. See docs/package-engine.md.
import { readFileSync, writeFileSync } from "node:fs";
import { pathToFileURL } from "node:url";
import { brotliDecompressSync } from "node:zlib";
import { buildSync } from "esbuild";
import { assemble, moduleOf } from "../../workflows/sdk/engine/assemble.js";
import { pack } from "../../workflows/sdk/engine/compression.js";
import { Model } from "../../workflows/sdk/engine/model.js";
import { fallbackOf } from "./fallback.js";
import { reachable, readLinked } from "./linked.js";
import { profile } from "./profile.js";
import { OPCODE, regionsOf } from "./regions.js";
import { split } from "./split.js";

/** A region belongs to the first group that enters it. These publish steps, which must download little. */
const FIRST_GROUPS = ["publish", "grant", "again", "calendar", "calls", "condition", "event", "edit", "list"];

const [modulePath, packageDir] = process.argv.slice(2);
/** @param {string} name @param {string | Uint8Array} content */
const write = (name, content) => writeFileSync(`${packageDir}/engine/built/${name}.js`, content);

const linked = readLinked(new Uint8Array(readFileSync(modulePath)));
const regions = linked.functions.map(regionsOf);
/** @type {import("./profile.js").Recording[]} */
const recordings = JSON.parse(brotliDecompressSync(readFileSync(new URL("recordings.json.br", import.meta.url))).toString());
/** @param {{ group: string }} recording */
const rank = ({ group }) => [...FIRST_GROUPS, group].indexOf(group);
recordings.sort((a, b) => rank(a) - rank(b));
write("index", `export { start } from ${JSON.stringify(new URL("profile.js", import.meta.url))};`);
await profile(linked, regions, recordings, await import(pathToFileURL(`${packageDir}/actions/index.js`).href));
const { pages, zones } = split(linked, regions);

const EMPTY_SECTION_BYTES = 3;
const code = moduleOf(linked.head, linked.functions.map(({ bytes }) => bytes), []).subarray(0, -EMPTY_SECTION_BYTES);
const joined = assemble(pages.map(({ bytes }) => bytes));
if (Buffer.compare(code, joined.subarray(0, code.length)) !== 0) throw new Error("the pages do not add up to the module's code");

writeFileSync(`${packageDir}/engine/built/module.wasm`, moduleOf(linked.head, linked.functions.map(({ bytes }) => bytes), linked.segments));

const ofActions = reachable(linked.functions.filter(({ names }) => names.includes("step")), () => true);
const bodies = linked.functions.map((item) => (ofActions.has(item) ? item.bytes : Uint8Array.of(0, OPCODE.unreachable, OPCODE.end)));
write("fallback", fallbackOf(moduleOf(linked.head, bodies, linked.segments)));
write("index", `import { inModule } from "../wasm.js";
export const start = inModule(async (host) => (await import("./fallback.js")).default({ host }));`);
const edge = buildSync({ absWorkingDir: packageDir, entryPoints: ["actions/index.js"], bundle: true, format: "esm", external: ["viem", "./fallback.js"], write: false });
write("edge", edge.outputFiles[0].contents);

const model = new Model();
const loaders = pages.map(({ group, bytes }, number) => {
  if (group === "command") return "undefined";
  const packed = pack(bytes, number === 0 ? model : new Model(model));
  write(`${group}-${number}`, `export default ${JSON.stringify(packed)};\n`);
  return `() => import("./${group}-${number}.js")`;
});
const numbers = [...pages.keys()];
const usual = Object.fromEntries(recordings.map(({ group }) => [group, numbers.filter((number) => pages[number].users.has(group))]));
write("index", `// Written by scripts/engine/build.js.
import { Pages } from "../pages.js";
import { inModule } from "../wasm.js";

const pages = new Pages({
  pages: [${loaders.join(", ")}],
  usual: ${JSON.stringify(usual)},
  zones: ${JSON.stringify(zones)},
  fallback: () => import("./fallback.js"),
});
export const start = inModule((host, needs) => pages.instantiate(host, needs));
`);
