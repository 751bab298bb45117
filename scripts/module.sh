#!/usr/bin/env bash
# Builds the authors' crate as the WebAssembly module of @ditto/workflow, and prints its path.
set -euo pipefail
root="$(cd "$(dirname "$0")/.." && pwd)"
cd "$root"
target=wasm32-unknown-unknown
built="$root/target/wasm"

scripts/setup-rust.sh
if [ -x "$built/rust/bin/rustc" ]; then
  PATH="$built/rust/bin:$PATH"
fi

# Much of what compiles is used only by the command line. The parser of scripts recurses, so the stack is as large as a
# main thread's on Linux. No path of this machine stays in the module. scripts/engine needs its symbols and relocations.
flags="['-Aunused', '-Clink-arg=-zstack-size=8388608', '--remap-path-prefix=${CARGO_HOME:-$HOME/.cargo}=cargo']"
cargo rustc --locked --package ditto-author --lib --crate-type cdylib --profile wasm --target $target \
  --target-dir "$built" --config "target.$target.rustflags = $flags" "$@" \
  -- -Cstrip=debuginfo -Clink-arg=--emit-relocs >&2
echo "$built/$target/wasm/ditto_author.wasm"
