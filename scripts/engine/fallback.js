// Translates the module into JavaScript, for environments that cannot compile WebAssembly.
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { transformSync } from "esbuild";

const root = fileURLToPath(new URL("../..", import.meta.url));
const FEATURES = [
  "--enable-bulk-memory",
  "--enable-sign-ext",
  "--enable-nontrapping-float-to-int",
  "--enable-call-indirect-overlong",
];
/** wasm2js does not know these instructions. */
const LOWERING = ["--signext-lowering", "--llvm-nontrapping-fptoint-lowering"];

/** It takes about a minute, so the last result is kept. @param {Uint8Array} module */
export function fallbackOf(module) {
  const inputs = [
    module,
    readFileSync(new URL(import.meta.url)),
    readFileSync(`${root}/node_modules/binaryen/package.json`),
  ];
  const dir = `${root}/target/wasm/fallback`;
  const result = `${dir}/${createHash("sha256").update(Buffer.concat(inputs)).digest("hex")}.js`;
  if (existsSync(result)) return readFileSync(result);
  rmSync(dir, { recursive: true, force: true });
  mkdirSync(dir, { recursive: true });
  /** @param {string} tool @param {string[]} args */
  const run = (tool, ...args) =>
    execFileSync(process.execPath, [`${root}/node_modules/binaryen/bin/${tool}`, ...FEATURES, ...args], { cwd: dir });
  writeFileSync(`${dir}/module.wasm`, module);
  run("wasm-opt", ...LOWERING, "module.wasm", "--output", "lowered.wasm");
  // With this flag, it writes a function that makes instances.
  run("wasm2js", "--emscripten", "-O1", "lowered.wasm", "--output", "translated.js");
  const source = `function abort() { throw new Error("unreachable"); }\nexport default ${readFileSync(`${dir}/translated.js`, "utf8")}`;
  writeFileSync(`${dir}/minified.js`, transformSync(source, { minify: true, format: "esm" }).code);
  renameSync(`${dir}/minified.js`, result);
  return readFileSync(result);
}
