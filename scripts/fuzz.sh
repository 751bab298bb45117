#!/usr/bin/env bash
# Runs every fuzz target for a limited time, from the seeds in the repository, with cargo-fuzz (libFuzzer):
#
#   scripts/fuzz.sh [seconds for each target; default 30] [target...]
#   scripts/fuzz.sh --seeds          rewrites the seeds (testing/fuzz/seeds); needed after a change of a format
#
# Needs cargo-fuzz, and installs it from crates.io if it is missing. Runs on the stable toolchain without a sanitizer,
# because the code is safe Rust except for system calls and blst; overflow checks and debug assertions are enabled.
# With nightly, FUZZ_SANITIZER=address FUZZ_TOOLCHAIN=nightly also checks those parts, at about half the speed. Inputs
# that fail are stored in testing/fuzz/artifacts, the corpus in testing/fuzz/corpus (neither is in the repository).
set -euo pipefail
cd "$(dirname "$0")/.."

cargo fuzz --version >/dev/null 2>&1 || {
  echo "installing cargo-fuzz"
  cargo install --quiet --locked cargo-fuzz || {
    echo "scripts/fuzz.sh: cargo-fuzz is missing and could not be installed: cargo install --locked cargo-fuzz" >&2
    exit 1
  }
}
command -v c++ >/dev/null || {
  echo "scripts/fuzz.sh: libFuzzer needs a C++ compiler (apt-get install g++)" >&2
  exit 1
}

fuzz=(cargo ${FUZZ_TOOLCHAIN:+"+$FUZZ_TOOLCHAIN"} fuzz)
flags=(--fuzz-dir testing/fuzz --sanitizer "${FUZZ_SANITIZER:-none}")
mapfile -t all < <(sed -n 's/^name = "\(.*\)"$/\1/p' testing/fuzz/Cargo.toml | grep -v '^ditto-fuzz$')

"${fuzz[@]}" build "${flags[@]}"

if [ "${1:-}" = --seeds ]; then
  for target in "${all[@]}"; do
    DITTO_FUZZ_WRITE_SEEDS="$PWD/testing/fuzz/seeds" "${fuzz[@]}" run "${flags[@]}" "$target" -- -runs=0
  done
  exit
fi

seconds="${1:-30}"
shift || true
targets=("$@")
[ "${#targets[@]}" -gt 0 ] || targets=("${all[@]}")
log="$(mktemp)"
trap 'rm -f "$log"' EXIT
failed=()
printf '%-20s %12s %10s %8s\n' target executions per-second coverage
for target in "${targets[@]}"; do
  mkdir -p "testing/fuzz/corpus/$target" "testing/fuzz/seeds/$target"
  # libFuzzer writes to the first directory. Limits for one input: 10 s and 2 GiB.
  if "${fuzz[@]}" run "${flags[@]}" "$target" "testing/fuzz/corpus/$target" "testing/fuzz/seeds/$target" -- \
    -max_total_time="$seconds" -timeout=10 -rss_limit_mb=2048 -max_len=16384 -print_final_stats=1 >"$log" 2>&1; then
    executions="$(sed -n 's/^stat::number_of_executed_units: *//p' "$log")"
    rate="$(sed -n 's/^stat::average_exec_per_sec: *//p' "$log")"
    coverage="$(grep -o 'cov: [0-9]*' "$log" | tail -1 | cut -d' ' -f2)"
    printf '%-20s %12s %10s %8s\n' "$target" "$executions" "$rate" "${coverage:--}"
  else
    failed+=("$target")
    printf '%-20s FAILED\n' "$target"
    tail -40 "$log" >&2
  fi
done
[ "${#failed[@]}" -eq 0 ] || {
  echo "failed: ${failed[*]}; inputs in testing/fuzz/artifacts; repeat one with: cargo fuzz run --sanitizer none TARGET FILE" >&2
  exit 1
}
