#!/usr/bin/env bash
# Runs Slither (`pip install slither-analyzer`) on contracts/src, and fails on a finding of medium or high impact.
set -euo pipefail
root="$(cd "$(dirname "$0")/.." && pwd)"
cd "$root/contracts"
mkdir -p cache/slither
# Slither needs only the syntax trees, which take seconds. A build by forge would also generate code, for minutes.
node - <<'NODE'
const fs = require("fs");
const solc = require("./node_modules/solc");
const paths = fs.readdirSync("src", { recursive: true }).filter((path) => path.endsWith(".sol") && !/^(demo|sim)\//.test(path));
const input = {
  language: "Solidity",
  sources: Object.fromEntries(paths.map((path) => [`src/${path}`, { content: fs.readFileSync(`src/${path}`, "utf8") }])),
  settings: {
    optimizer: { enabled: true },
    remappings: ["@openzeppelin/=node_modules/@openzeppelin/"],
    outputSelection: { "*": { "": ["ast"], "*": ["abi"] } },
  },
};
const output = JSON.parse(solc.compile(JSON.stringify(input), { import: (path) => ({ contents: fs.readFileSync(path, "utf8") }) }));
const error = output.errors?.find(({ severity }) => severity === "error");
if (error) throw new Error(error.formattedMessage);
const none = { object: "", sourceMap: "" };
for (const contract of Object.values(output.contracts).flatMap(Object.values)) contract.evm = { bytecode: none, deployedBytecode: none };
fs.mkdirSync("cache/slither/build-info", { recursive: true });
fs.writeFileSync("cache/slither/build-info/all.json", JSON.stringify({ solcVersion: solc.version().split("+")[0], input, output }));
NODE
PATH="$root/node_modules/@foundry-rs/forge-linux-amd64/bin:$PATH"
# These detectors flag idioms that the contracts use on purpose: XOR, bit masks, rounding to a multiple, comparing
# stored times and hashes, counters that start at zero, reading one of several results, and setting a slice's offset and length.
idioms=write-after-write,incorrect-exp,incorrect-shift,divide-before-multiply,incorrect-equality,uninitialized-local,unused-return
exec slither . --ignore-compile --foundry-out-directory cache/slither --filter-paths node_modules \
  --exclude "$idioms" --exclude-informational --exclude-optimization --exclude-low --fail-medium "$@"
