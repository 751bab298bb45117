#!/usr/bin/env bash
# Builds the WebAssembly module of @ditto/workflow, and prints its path.
#
#   scripts/module.sh [CARGO'S OPTIONS]
#   scripts/module.sh --lint        runs clippy on our crates in the module instead, with warnings denied
set -euo pipefail
root="$(cd "$(dirname "$0")/.." && pwd)"
cd "$root"
target=wasm32-unknown-unknown
built="$root/target/wasm"

scripts/setup-rust.sh
if [ -x "$built/rust/bin/rustc" ]; then
  PATH="$built/rust/bin:$PATH"
fi

# The parser of scripts recurses, so the stack is as large as a main thread's on Linux. No path of this machine stays in the
# module.
flags="['-Clink-arg=-zstack-size=8388608', '--remap-path-prefix=${CARGO_HOME:-$HOME/.cargo}=cargo']"
# With the same options, the lint and the build share their macros and build scripts.
options=(--locked --package ditto-author-wasm --lib --profile wasm --target "$target" --target-dir "$built"
  --config "target.$target.rustflags = $flags")

if [ "${1:-}" = --lint ]; then
  shift
  exec cargo clippy "${options[@]}" "$@" -- -Dwarnings
fi
# scripts/engine needs the symbols and relocations.
cargo rustc "${options[@]}" --crate-type cdylib "$@" -- -Cstrip=debuginfo -Clink-arg=--emit-relocs >&2
echo "$built/$target/wasm/ditto_author_wasm.wasm"
