#!/usr/bin/env bash
# Builds contracts/ and writes abi/<Contract>.json: {contractName, abi, bytecode, deployedBytecode}.
#   scripts/abi.sh          write the artifacts
#   scripts/abi.sh --check  fail if a committed artifact differs
# Needs node and `npm ci` in the repository root.
set -euo pipefail
root="$(cd "$(dirname "$0")/.." && pwd)"
if [ ! -d "$root/node_modules/solc" ]; then
  echo "scripts/abi.sh: dependencies are missing; run 'npm ci' in $root" >&2
  exit 2
fi
cd "$root/contracts"
forge=../node_modules/@foundry-rs/forge-linux-amd64/bin/forge
if [ "${1:---check}" != --check ]; then
  echo "scripts/abi.sh: unknown option $1; the only one is --check" >&2
  exit 2
fi
"$forge" build src >/dev/null
exec node - "$root" "${1:-}" <<'NODE'
"use strict";
const fs = require("fs");
const path = require("path");
const [root, mode] = process.argv.slice(2);
const contracts = [
  "AttestationCenter", "OBLS", "DittoHook", "DittoValidatorModule", "DailyBudgets", "WorkflowRegistry", "Curators",
  "DittoEntryPoint", "ProtocolFees", "OblsRestaking", "RecurringVault", "AccountWorkflows", "CuratedCalls", "CuratedVault",
  "DittoAccount", "DittoAccountFactory", "CallEach", "CallsInOrder", "CallMeter", "CallSequence", "ItemMeter", "DryRun", "SubmitProbe", "RunMeter", "RegistryScan",
  "OccurrenceCounter", "DemoToken", "DemoOracle", "DemoVault", "DemoPool", "DemoUpkeep", "Mischief",
  "AvsGovernance", "InternalTaskHandler", "Rewards", "ChallengeManager", "Slasher", "StakePowers", "StakerPayments",
  "DevnetAllocationManager", "DevnetDelegationManager", "DevnetAVSDirectory", "DevnetStrategy", "DevnetRewardsCoordinator",
  "DevnetOthentic", "NetworkDeployer", "ContractCreator", "AnnouncementGuard", "StateGuard",
];

const artifacts = new Map();
for (const name of contracts) {
  const built = JSON.parse(fs.readFileSync(path.join(root, "contracts", "out", `${name}.sol`, `${name}.json`), "utf8"));
  artifacts.set(name, {
    contractName: name,
    abi: built.abi,
    bytecode: built.bytecode.object,
    deployedBytecode: built.deployedBytecode.object,
  });
}

// EntryPoint v0.7 as published on npm: its bytecode through the CREATE2 deployer with this salt lands on the canonical address.
// That bytecode is not ours, so only the interface is written; the devnet and the tests read it from the package.
const { keccak256, getCreate2Address } = require(path.join(root, "node_modules", "ethers"));
const entryPoint = require(path.join(root, "node_modules", "@account-abstraction/contracts/artifacts/EntryPoint.json"));
const create2 = {
  deployer: "0x4e59b44847b379578588920cA78FbF26c0B4956C",
  salt: "0x90d8084deab30c2a37c45e8d47f49f2f7965183cb6990a98943ef94940681de3",
  address: "0x0000000071727De22E5E9d8BAf0edAc6f37da032",
};
if (getCreate2Address(create2.deployer, create2.salt, keccak256(entryPoint.bytecode)) !== create2.address) {
  console.error("scripts/abi.sh: the EntryPoint of npm does not deploy to its canonical address; is @account-abstraction/contracts 0.7.0 installed?");
  process.exit(1);
}
artifacts.set("EntryPoint", {
  contractName: "EntryPoint",
  abi: entryPoint.abi,
  create2,
});

// Chains take 24,576 bytes (EIP-170), of which 2 KiB stay free for fixes until a contract is frozen. What stands in for
// others in simulations is never deployed.
const frozen = fs.readFileSync(path.join(root, "contracts", "frozen.txt"), "utf8").split("\n").map((line) => line.split(" ")[0]);
for (const [name, { deployedBytecode = "" }] of artifacts) {
  const size = deployedBytecode.length / 2 - 1;
  const reserve = frozen.includes(name) ? 0 : 2048;
  if (size > 24576 - reserve && !["CallMeter", "DryRun"].includes(name)) {
    console.error(`${name} has ${size} bytes of code, which leaves less than ${reserve} of 24576 free`);
    process.exit(1);
  }
}

// What was released stays: clients of that day go on working with later contracts.
const { Interface } = require(path.join(root, "node_modules", "ethers"));
const has = new Set();
for (const [name, { abi }] of artifacts) {
  for (const part of new Interface(abi).fragments) {
    if (["function", "event", "error"].includes(part.type)) {
      const outputs = part.type === "function" ? ` returns (${part.outputs.map((one) => one.format("sighash"))})` : "";
      has.add(`${name} ${part.type} ${part.format("sighash")}${outputs}`);
    }
  }
}
const released = path.join(root, "contracts", "released.txt");
const gone = fs.readFileSync(released, "utf8").split("\n").filter((line) => line && !line.startsWith("#") && !has.has(line));
if (gone.length > 0) {
  console.error(`gone from the released ABI (contracts/released.txt):\n  ${gone.join("\n  ")}`);
  process.exit(1);
}

const folder = path.join(root, "abi");
fs.mkdirSync(folder, { recursive: true });
const wrong = [];
const write = (name, text) => {
  const file = path.join(root, name);
  const old = fs.existsSync(file) ? fs.readFileSync(file, "utf8") : "";
  if (old === text) return;
  if (mode === "--check") wrong.push(name);
  else fs.writeFileSync(file, text);
};
for (const [name, artifact] of artifacts) write(`abi/${name}.json`, JSON.stringify(artifact, null, 1) + "\n");

// Rewrites the lines of `next` in a list of known code, and keeps those of earlier releases.
const writeNext = (file, names, fieldsOf) => {
  const earlier = fs.readFileSync(path.join(root, file), "utf8").split("\n").filter((line) => line && !line.startsWith("next "));
  const next = names.map((name) => ["next", name, ...fieldsOf(artifacts.get(name))].join(" "));
  write(file, [...earlier, ...next].join("\n") + "\n");
};
const recorded = ["WorkflowRegistry", "Slasher", "InternalTaskHandler", "ChallengeManager"];
writeNext("abi/creation.txt", recorded, ({ bytecode }) => [keccak256(bytecode)]);

// The code that an announcement may name. The compiler leaves a PUSH32 of zero for each use of an immutable.
const named = ["WorkflowRegistry", "DittoAccountFactory", "DittoAccount", "AvsGovernance", "Slasher", "InternalTaskHandler", "ChallengeManager"];
writeNext("abi/code.txt", named, ({ deployedBytecode: code }) => {
  const immutables = [...code.matchAll(/7f0{64}/g)].filter(({ index }) => index % 2 === 0).map(({ index }) => index / 2);
  return [keccak256(code), ...immutables];
});
for (const file of fs.readdirSync(folder)) {
  if (file.endsWith(".json") && !artifacts.has(file.slice(0, -5))) wrong.push(`abi/${file} (built by nothing)`);
}
if (wrong.length > 0) {
  console.error(`stale artifacts, run scripts/abi.sh and commit: ${wrong.join(", ")}`);
  process.exit(1);
}
console.log(`abi/: ${artifacts.size} artifacts ${mode === "--check" ? "are fresh" : "written"}`);
NODE
