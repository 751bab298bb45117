#!/usr/bin/env bash
# Builds the operator, the aggregator and ditto-network as the packages contain them, into target/maxperf.
# PROFILE=release builds them faster, for trials.
set -euo pipefail
cd "$(dirname "$0")/.."
# Generated sources and dependencies are compiled by absolute paths, which panic messages and assertions contain.
cargo_home=${CARGO_HOME:-$HOME/.cargo}
export CARGO_ENCODED_RUSTFLAGS="--remap-path-prefix=$PWD=."$'\x1f'"--remap-path-prefix=$cargo_home=cargo"
export CFLAGS="-ffile-prefix-map=$PWD=. -ffile-prefix-map=$cargo_home=cargo"
# Not the whole workspace: with it, the features that only other crates need would be in these binaries.
cargo build --profile "${PROFILE:-maxperf}" --locked --package ditto-operator --package ditto-aggregator --package ditto-network \
  --bin ditto-operator --bin ditto-aggregator --bin ditto-network "$@"
