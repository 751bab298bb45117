// Runs every case with the real viem and writes the results to ../table.json. `npm ci && npm run generate`.
//
// A row is { code, result } or { code, throws: true }. `stricter` marks the few cases in which the sandbox throws
// although viem returns something, and says why: viem's result would be a wrong value in a transaction.
import { writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import * as viem from "viem";

import { cases } from "./cases.js";
import { encode } from "./encode.js";

function run(code) {
  const names = Object.keys(viem);
  try {
    return { result: encode(new Function(...names, `"use strict"; return (${code});`)(...names.map((name) => viem[name]))) };
  } catch (error) {
    if (error instanceof SyntaxError && !/BigInt/.test(error.message)) throw new Error(`not JavaScript: ${code}: ${error}`);
    if (error instanceof ReferenceError) throw new Error(`${code}: ${error}`);
    return { throws: true };
  }
}

const rows = [];
const seen = new Set();
for (const { code, stricter } of cases()) {
  if (seen.has(code)) continue;
  seen.add(code);
  const row = { code, ...run(code) };
  if (stricter) {
    if (row.throws) throw new Error(`viem throws as well: ${code}`);
    row.stricter = stricter;
  }
  rows.push(row);
}
const { version } = createRequire(import.meta.url)("./node_modules/viem/package.json");
const lines = rows.map((row) => `    ${JSON.stringify(row)}`).join(",\n");
writeFileSync(new URL("../table.json", import.meta.url), `{\n  "viem": "${version}",\n  "rows": [\n${lines}\n  ]\n}\n`);
const count = (kind) => rows.filter((row) => row[kind]).length;
console.log(`${rows.length} rows of viem ${version}: ${count("throws")} throw, ${count("stricter")} are stricter here`);
