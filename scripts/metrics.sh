#!/usr/bin/env bash
# Writes docs/reference/metrics.md from the descriptions in the binaries of target/debug. With --check it only compares.
set -euo pipefail
cd "$(dirname "$0")/.."
bin="${CARGO_TARGET_DIR:-target}/debug"
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
made="$work/metrics.md"
"$bin/ditto-operator" metrics >"$work/operator"
"$bin/ditto-aggregator" metrics >"$work/aggregator"

# section TITLE TABLE OTHER SHARED: prints the rows of TABLE that OTHER has too (SHARED is 1) or does not have (0), if there are any.
section() {
  awk -v title="$1" -v shared="$4" '
    NR == FNR { other[$0]; next }
    FNR <= 2 { header = header "\n" $0; next }
    ($0 in other) == shared { if (!rows++) print "\n## " title "\n" header; print }
  ' "$work/$3" "$work/$2"
}

{
  cat <<'HEAD'
# Metrics

The binaries export these metrics at `/metrics`, in base units and under Prometheus' standard names where those exist. Labels have a
bounded set of values: stages, outcomes, chains, and endpoints by host and port. Every stage has the `ditto_stage_*` metrics under its name.
An operator exports the `ditto_aggregator_*` metrics because it is also a standby for the aggregator.
`ditto_network_info` names a node's target chain; join it on `job` and `instance` to group other metrics by chain.

`scripts/metrics.sh` writes this page from the descriptions in the code, and `.ci/run` fails if it is stale.
HEAD
  section "Both binaries" operator aggregator 1
  section "Only ditto-operator" operator aggregator 0
  section "Only ditto-aggregator" aggregator operator 0
} >"$made"
if [ "${1:-}" = --check ]; then
  diff -u docs/reference/metrics.md "$made" >&2 || {
    echo "docs/reference/metrics.md is stale: run scripts/metrics.sh" >&2
    exit 1
  }
else
  cp "$made" docs/reference/metrics.md
fi
