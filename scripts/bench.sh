#!/usr/bin/env bash
# Runs every benchmark with full optimisation and merges the results into target/bench.json: an array of {name, value, unit,
# peer, peer_value, ratio, note}. To run only some of them, name their areas: scripts/bench.sh votes
set -euo pipefail
cd "$(dirname "$0")/.."

# area  where: the workspace, or the manifest of a package that stands alone  bench target
benches=(
  "sandbox workspace sandbox"
  "executor workspace executor"
  "votes aggregator/benches/Cargo.toml votes"
  "load aggregator/benches/Cargo.toml load"
  "reads workspace reads"
  "flood workspace flood"
  "eth_call workspace eth_call"
)

areas=$*
bin=target/maxperf
python=target/scenarios/bin/python

# Prints an area's heading, or fails if it was not asked for.
wanted() {
  [[ -z $areas || " $areas " == *" $1 "* ]] && echo "== $1"
}

# The packaged programs. The devnet only founds and observes the network, so its debug build will do.
programs() {
  make --silent setup-scenarios programs
  scripts/programs.sh --quiet
  cp target/debug/ditto-devnet $bin
}

rm -rf target/bench
mkdir -p target/bench
for bench in "${benches[@]}"; do
  read -r area place target <<<"$bench"
  wanted "$area" || continue
  case "$place" in
    *.toml) cargo bench --quiet --manifest-path "$place" --target-dir target --bench "$target" ;;
    # Compiles the whole workspace, so that the benchmarks use the same features as the binaries.
    *) cargo bench --quiet --workspace --bench "$target" ;;
  esac
done
if wanted watchers; then
  programs
  node benches/watchers/main.mjs --bin $bin
fi
if wanted runs; then
  programs
  node benches/runs/main.mjs --bin $bin
  $python -m scenarios.jobs.runs_bench --bin $bin --report target/bench/runs-examples.json
fi
if wanted burst; then
  programs
  burst=("$python" -m scenarios.jobs.burst_bench --bin "$bin")
  "${burst[@]}" --report target/bench/burst-1.json
  "${burst[@]}" --operators 4 --report target/bench/burst-4.json
  "${burst[@]}" --operators 4 --unequal --report target/bench/burst-4-unequal.json
  "${burst[@]}" --calls-at-node --report target/bench/burst-node.json
fi
if wanted commands; then
  programs
  $python -m scenarios.commands --bin $bin --report target/bench/commands.json
fi
if wanted reaction; then
  programs
  reaction=("$bin/ditto-devnet" --link-ms 50)
  "${reaction[@]}" --reaction 100 --watchers 10000 --still-watchers --block-gas 400000000 --ready-seconds 300 \
    --report target/bench/reaction-1000.json
  "${reaction[@]}" --reaction 30 --slot-seconds 1 --block-ms 200 --report target/bench/reaction-200.json
  remote=(--endpoint-ms 100 --block-delay-ms 300)
  "${reaction[@]}" --reaction 30 --slot-seconds 1 --block-ms 200 "${remote[@]}" --report target/bench/reaction-200-remote.json
  # As on Arbitrum, whose node runs the calls.
  DITTO_CHAINS__31337__EVM__CALLS=node \
    "${reaction[@]}" --reaction 30 --slot-seconds 1 --block-ms 250 "${remote[@]}" --report target/bench/reaction-250-remote.json
  "${reaction[@]}" --reaction 10 --slot-seconds 12 --block-seconds 12 --endpoint-ms 250 --block-delay-ms 6000 \
    --report target/bench/reaction-12000-remote.json
fi
node -e '
const fs = require("fs");
const fields = ["name", "value", "unit", "peer", "peer_value", "ratio", "note"];
const all = fs.readdirSync("target/bench").sort().flatMap((file) => JSON.parse(fs.readFileSync(`target/bench/${file}`)))
  .map((row) => Object.fromEntries(fields.map((field) => [field, row[field] ?? null])));
fs.writeFileSync("target/bench.json", JSON.stringify(all, null, 2) + "\n");
const beside = (r) => r.peer ? `${r.ratio.toFixed(2)} x ${r.peer} (${r.peer_value})` : "";
console.table(Object.fromEntries(all.map((r) => [r.name, { value: r.value, unit: r.unit, beside: beside(r) }])));
// What the numbers mean, and how far they can be compared.
for (const note of new Set(all.map((r) => r.note).filter(Boolean))) {
  console.log(`${all.filter((r) => r.note === note).map((r) => r.name).join(", ")}:\n  ${note}`);
}
'
echo "written to target/bench.json"
