// The functions that the module's commands call: crates/author/src/model/system/wasm.rs.
import { cpSync, mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { basename, delimiter, dirname, isAbsolute } from "node:path";
import { fileURLToPath } from "node:url";
import { functions as reading } from "../testing/published.js";
import { scripts } from "./scripts.js";
import { show, withOwnName } from "./terminal.js";

const PACKAGE = fileURLToPath(new URL("..", import.meta.url));

export const functions = {
  ...reading,
  ...scripts,
  print: show,
  variables: () => Object.entries(process.env),
  programDirs: () => (process.env.PATH ?? "").split(delimiter).filter((dir) => isAbsolute(dir)),
  /** @param {string} path */
  isEmptyDir: (path) => readdirSync(path).length === 0,
  /** @param {string} path @param {string} text */
  save(path, text) {
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, withOwnName(text));
  },
  /** @param {string} path */
  copyPackage: (path) => cpSync(PACKAGE, path, { recursive: true, dereference: true, filter: (source) => basename(source) !== "node_modules" }),
};
