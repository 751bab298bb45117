#!/usr/bin/env bash
# Builds the WebAssembly modules of @ditto/workflow, and prints their directory. ditto_author_wasm.wasm is the whole module,
# and actions.wasm has only what dapps need.
#
#   scripts/module.sh [CARGO'S OPTIONS]
#   scripts/module.sh --lint        runs clippy on our crates in the module instead, with warnings denied
set -euo pipefail
root="$(cd "$(dirname "$0")/.." && pwd)"
cd "$root"
target=wasm32-unknown-unknown
built="$root/target/wasm"

# An unreachable server would otherwise keep rustup waiting for minutes.
[ -d "$(rustc --print target-libdir --target $target)" ] || timeout 120 rustup target add $target >&2 || {
  echo "scripts/module.sh: install Rust's target $target for your compiler" >&2
  exit 1
}

# The parser of scripts recurses, so the stack is as large as a main thread's on Linux.
stack=-zstack-size=8388608
# No path of this machine stays in the module.
flags="['--remap-path-prefix=${CARGO_HOME:-$HOME/.cargo}=cargo']"
# With the same options, the lint and the build share their macros and build scripts.
options=(--locked --package ditto-author-wasm --lib --profile wasm --target "$target" --target-dir "$built"
  --config "target.$target.rustflags = $flags")

if [ "${1:-}" = --lint ]; then
  shift
  exec cargo clippy "${options[@]}" "$@" -- -Dwarnings
fi
cargo rustc "${options[@]}" --crate-type cdylib,staticlib "$@" -- -Clink-arg=$stack -Clink-arg=--compress-relocations >&2

# The same code, linked without the export `command`. Binaryen could not remove what only that export reaches, because it cannot
# tell which entries of the function table are used.
modules="$built/$target/wasm"
"$(rustc --print target-libdir)/../bin/rust-lld" -flavor wasm --no-entry --export=step --stack-first $stack \
  --strip-all --compress-relocations -O2 "$modules/libditto_author_wasm.a" -o "$modules/actions.wasm"
echo "$modules"
