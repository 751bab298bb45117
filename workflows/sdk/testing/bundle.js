// Compiles a script, with its files and libraries, into one JavaScript module.
import { SourceMap } from "node:module";
import { resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { build } from "esbuild";
import { FieldError } from "../fields.js";
import { RunError } from "./errors.js";

const PROVIDED = ["@ditto/workflow", "viem", "viem/chains", "viem/ens"];

/** @param {string | URL | { code: string }} script */
export async function bundle(script) {
  const given = script instanceof URL ? fileURLToPath(script) : script;
  if (typeof given !== "string" && typeof given?.code !== "string") throw new FieldError("script", "expected a path, a file URL or { code }, not the imported module");
  const { outputFiles, metafile } = await build({
    ...(typeof given === "string"
      ? { entryPoints: [resolve(given)] }
      : { stdin: { contents: given.code, loader: "ts", sourcefile: "workflow.ts", resolveDir: process.cwd() } }),
    bundle: true,
    format: "esm",
    platform: "browser",
    target: "es2023",
    define: { global: "globalThis" },
    external: [...PROVIDED, "node:*"],
    tsconfigRaw: {},
    outfile: "workflow.js",
    sourcemap: "external",
    metafile: true,
    write: false,
    logLevel: "silent",
  });
  for (const { path, kind, external } of Object.values(metafile.inputs).flatMap((input) => input.imports)) {
    const isUsed = metafile.outputs["workflow.js"].imports.some((used) => used.path === path);
    if (kind === "dynamic-import" || (kind === "import-statement" && external && isUsed && !PROVIDED.includes(path))) {
      throw new RunError("forbidden_import", `${path} cannot be imported: a run has static imports of ${PROVIDED.join(", ")}, your files and pure libraries`);
    }
  }
  const [map, code] = [".map", ".js"].map((ending) => outputFiles.find((file) => file.path.endsWith(ending))?.text ?? "");
  return {
    name: typeof given === "string" ? given : given.code.slice(0, 200),
    code,
    /** The frames of the engine's stack that are in the author's files. @param {string} stack */
    frames: (stack) =>
      [...stack.matchAll(/workflow\.js:(\d+):(\d+)/g)].flatMap(([, line, column]) => {
        const found = new SourceMap(JSON.parse(map)).findEntry(Number(line) - 1, Number(column) - 1);
        return "originalSource" in found ? [`    at ${resolve(found.originalSource)}:${found.originalLine + 1}:${found.originalColumn + 1}`] : [];
      }),
  };
}
