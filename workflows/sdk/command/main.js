#!/usr/bin/env node
// `ditto-workflow`: runs crates/author-wasm/src/command.rs, and finishes the commands that need viem.
import { converse } from "../engine/index.js";
import { reasonOf } from "../fields.js";
import { wholeModule } from "../testing/module.js";
import { Endpoints } from "./endpoints.js";
import { functions } from "./host.js";
import { finish } from "./tasks.js";
import { show } from "./terminal.js";

/** @import { Task } from "./tasks.js" */

async function main() {
  const start = wholeModule("command");
  if (!start) throw new Error("this copy of @ditto/workflow has no engine: use ditto-operator, or install the package's tarball");
  const needs = { functions, purpose: "command", missing: [] };
  const request = ["ditto-workflow", ...process.argv.slice(2)];
  const result = /** @type {Task | { status: number, message: string }} */ (await converse(request, (listener) => start(listener, needs), new Endpoints()));
  if (!("status" in result)) return finish(result);
  if (result.message) show(result.message.trimEnd(), result.status === 0 ? process.stdout : process.stderr);
  return result.status;
}

try {
  process.exitCode = await main();
} catch (error) {
  // The full message of viem has the endpoint's URL, which may be secret.
  const { shortMessage, details } = Object(error);
  show(`error: ${shortMessage ? [reasonOf(shortMessage), details].filter(Boolean).join(" ") : Object(error).message}`, process.stderr);
  process.exitCode = 1;
}
