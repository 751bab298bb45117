#!/usr/bin/env bash
# Runs every fuzz target for a limited time, from the seeds in the repository, with libFuzzer:
#
#   scripts/fuzz.sh [seconds for each target; default 30] [target...]
#   scripts/fuzz.sh --seeds          rewrites the seeds (testing/fuzz/seeds); needed after a change of a format
#
# Runs on the stable toolchain without a sanitizer, because the code is safe Rust except for system calls and blst;
# overflow checks and debug assertions are enabled. With nightly, FUZZ_SANITIZER=address FUZZ_TOOLCHAIN=nightly also
# checks those parts, at about half the speed. Inputs that fail are stored in testing/fuzz/artifacts, the corpus in
# testing/fuzz/corpus (neither is in the repository).
set -euo pipefail
cd "$(dirname "$0")/.."

command -v c++ >/dev/null || {
  echo "scripts/fuzz.sh: libFuzzer needs a C++ compiler (apt-get install g++)" >&2
  exit 1
}

mapfile -t all < <(basename -s .rs testing/fuzz/src/targets/*.rs | grep -vx mod)

# One program contains all targets, with the counters that guide libFuzzer. Naming the platform keeps these flags away
# from build scripts and macros.
flags=(-Cpasses=sancov-module -Cllvm-args=-sanitizer-coverage-{level=4,inline-8bit-counters,pc-table,trace-compares})
[ "${FUZZ_SANITIZER:-none}" = none ] || flags+=("-Zsanitizer=$FUZZ_SANITIZER")
platform="$(rustc --print host-tuple)"
RUSTFLAGS="${flags[*]} ${RUSTFLAGS:-}" cargo ${FUZZ_TOOLCHAIN:+"+$FUZZ_TOOLCHAIN"} build --profile fuzz --target "$platform" \
  --package ditto-fuzz --features libfuzzer
program="${CARGO_TARGET_DIR:-target}/$platform/fuzz/ditto-fuzz"

if [ "${1:-}" = --seeds ]; then
  for target in "${all[@]}"; do
    DITTO_FUZZ_TARGET="$target" DITTO_FUZZ_WRITE_SEEDS=testing/fuzz/seeds "$program"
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
  mkdir -p testing/fuzz/{artifacts,corpus,seeds}/"$target"
  # libFuzzer writes to the first directory. Limits for one input: 10 s and 2 GiB.
  if DITTO_FUZZ_TARGET="$target" "$program" testing/fuzz/{corpus,seeds}/"$target" -artifact_prefix="testing/fuzz/artifacts/$target/" \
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
  echo "failed: ${failed[*]}; inputs in testing/fuzz/artifacts; repeat one with: DITTO_FUZZ_TARGET=TARGET $program FILE" >&2
  exit 1
}
