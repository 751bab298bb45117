// Runs every case with the real viem and writes the results to ../table.json. `npm ci && npm run generate`.
//
// A row is { code, result } or { code, throws: true }. `stricter` marks the few cases in which the sandbox throws
// although viem returns something, and says why: viem's result would be a wrong value in a transaction. `first` is
// the result of the SDK's first edition if it differs: the one that viem had at its release. Rows with `second`
// contain names that the first edition lacks.
import { writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import * as viem from "viem";
import * as viemThen from "viem-then";

import { cases } from "./cases.js";
import { encode } from "./encode.js";

function run(library, code) {
  const names = Object.keys(library);
  try {
    return { result: encode(new Function(...names, `"use strict"; return (${code});`)(...names.map((name) => library[name]))) };
  } catch (error) {
    if (error instanceof SyntaxError && !/BigInt/.test(error.message)) throw new Error(`not JavaScript: ${code}: ${error}`);
    if (error instanceof ReferenceError) throw new Error(`${code}: ${error}`);
    return { throws: true };
  }
}

const rows = [];
const seen = new Set();
for (const { code, stricter, first, second } of cases()) {
  if (seen.has(code)) continue;
  seen.add(code);
  const row = { code, ...run(viem, code) };
  if (stricter) {
    if (row.throws) throw new Error(`viem throws as well: ${code}`);
    row.stricter = stricter;
  }
  if (second) {
    row.second = true;
  } else {
    const then = first || stricter ? { throws: true } : run(viemThen, code);
    if (then.result !== (stricter ? undefined : row.result)) row.first = then;
  }
  rows.push(row);
}
const { version } = createRequire(import.meta.url)("./node_modules/viem/package.json");
const lines = rows.map((row) => `    ${JSON.stringify(row)}`).join(",\n");
writeFileSync(new URL("../table.json", import.meta.url), `{\n  "viem": "${version}",\n  "rows": [\n${lines}\n  ]\n}\n`);
const count = (kind) => rows.filter((row) => row[kind]).length;
console.log(`${rows.length} rows of viem ${version}: ${count("throws")} throw, ${count("stricter")} are stricter here, ${count("first")} were otherwise in the first edition`);
