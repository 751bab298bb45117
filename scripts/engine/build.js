// Writes engine/built/ of a copy of the package: `node scripts/engine/build.js MODULES PACKAGE`. MODULES is the directory that
// scripts/module.sh prints. See crates/author-wasm/README.md.
import { copyFileSync, readFileSync, writeFileSync } from "node:fs";
import { constants, gzipSync } from "node:zlib";
import { buildSync } from "esbuild";
import { fallbackOf } from "./fallback.js";

const INDEX_FOR_EDGE = `import { inModule } from "../wasm.js";
export const start = inModule(async (host) => (await import("./fallback.js")).default({ host }));
`;
const INDEX = `// Written by scripts/engine/build.js.
import { embedded } from "../embedded.js";
import { inModule } from "../wasm.js";

export const start = inModule(embedded({ module: () => import("./module.js"), fallback: () => import("./fallback.js") }));
`;

const [modulesDir, packageDir] = process.argv.slice(2);
const built = `${packageDir}/engine/built`;

copyFileSync(`${modulesDir}/ditto_author_wasm.wasm`, `${built}/module.wasm`);

const actions = readFileSync(`${modulesDir}/actions.wasm`);
const gzipped = gzipSync(actions, { level: constants.Z_BEST_COMPRESSION });
writeFileSync(`${built}/module.js`, `export default "${gzipped.toString("base64")}";\n`);
writeFileSync(`${built}/fallback.js`, fallbackOf(actions));

// edge.js is the actions, bundled with an index that has only the fallback.
writeFileSync(`${built}/index.js`, INDEX_FOR_EDGE);
buildSync({
  absWorkingDir: packageDir,
  entryPoints: ["actions/index.js"],
  outfile: `${built}/edge.js`,
  bundle: true,
  format: "esm",
  external: ["viem", "./fallback.js"],
});
writeFileSync(`${built}/index.js`, INDEX);
