#!/usr/bin/env node
// The compiler for `make coverage`. forge needs one numbering of the sources, and exact source maps need code without the optimizer.
// Some stacks are too deep for that, so this compiles the same sources with several settings, and merges the results.
const { execFileSync } = require("node:child_process");
const fs = require("node:fs");
const path = require("node:path");

const SOLC = path.join(__dirname, "solc");
/** The first match applies. */
const GROUPS = [
  {
    files: /^src\/(AttestationCenter|OBLS)\.sol|^test\/libraries\/(Committee|Verdict)Calls/,
    settings: {
      viaIR: true,
      optimizer: { enabled: true, details: { inliner: false, yulDetails: { optimizerSteps: "u" } } },
    },
  },
  { files: /^src\/(?!demo|sim)|^test\/libraries\/SpentCalls/, settings: {} },
  { files: /^/, settings: { optimizer: { enabled: true, runs: 100000 } } },
];

if (process.argv.includes("--standard-json")) {
  const request = JSON.parse(fs.readFileSync(0, "utf8"));
  const outputs = GROUPS.map((group) => {
    const selected = Object.entries(request.settings.outputSelection).filter(
      ([file]) => GROUPS.find(({ files }) => files.test(file)) === group,
    );
    const settings = { ...request.settings, ...group.settings, outputSelection: Object.fromEntries(selected) };
    const input = JSON.stringify({ ...request, settings });
    return JSON.parse(execFileSync(SOLC, ["--standard-json"], { input, encoding: "utf8", maxBuffer: 2 ** 29 }));
  });
  const errors = outputs.flatMap((output) => output.errors ?? []).filter((error) => error.severity === "error");
  const contracts = Object.assign({}, ...outputs.map((output) => output.contracts));
  process.stdout.write(JSON.stringify({ errors, contracts, sources: outputs[0].sources }));
} else {
  execFileSync(SOLC, process.argv.slice(2), { stdio: "inherit" });
}
