// The repository's files that benchmarks use.

import { readFileSync } from "node:fs";
import { join } from "node:path";

export const ROOT = new URL("../..", import.meta.url).pathname;
export const ANVIL = join(ROOT, "node_modules/@foundry-rs/anvil-linux-amd64/bin/anvil");

/** A compiled contract. @param {string} name */
export const artifact = (name) => JSON.parse(readFileSync(join(ROOT, "abi", `${name}.json`), "utf8"));
