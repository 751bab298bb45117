#!/usr/bin/env bash
# Lints all our Rust code, and finds what `cargo clippy --workspace --all-targets -- -D warnings` finds. That command would
# compile the 600 dependencies a second time, because cargo keeps what `cargo check` needs of them apart from what
# `cargo build` made. So this runs under `cargo build`, with lint-crate.sh in rustc's place.
#
#   scripts/lint.sh [CARGO'S SELECTION OF PACKAGES AND TARGETS]        by default everything
set -euo pipefail
cd "$(dirname "$0")/.."
built="$(realpath -m "${CARGO_TARGET_DIR:-target}")"

# Libraries as rustc compiles them: `make demo` has, and cargo repeats its warnings. Clippy sees the same code in their tests.
cargo build --workspace --lib
if [ -n "$(cargo build --workspace --lib --quiet 2>&1)" ]; then
  echo "make lint: the warnings above have to go" >&2
  exit 1
fi

[ $# -gt 0 ] || set -- --workspace --all-targets --features ditto-fuzz/program

# What is linted lies apart, because cargo would put these empty files in the place of our programs.
LIBRARIES="$built/debug" RUSTC_WORKSPACE_WRAPPER="$PWD/scripts/lint-crate.sh" CARGO_BUILD_BUILD_DIR="$built" \
  CARGO_TARGET_DIR="$built/lint" cargo build --keep-going "$@"
