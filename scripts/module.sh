#!/usr/bin/env bash
# Builds the authors' crate as the WebAssembly module of @ditto/workflow, and prints its path. It needs Rust's target
# wasm32-unknown-unknown. If rustup cannot add that, micromamba installs a compiler that has it into target/wasm.
set -euo pipefail
root="$(cd "$(dirname "$0")/.." && pwd)"
cd "$root"
target=wasm32-unknown-unknown
built="$root/target/wasm"
# The first release that is at least our `rust-version`, and whose target conda-forge has.
fallback=1.96.0

if [ -x "$built/rust/bin/rustc" ]; then
  PATH="$built/rust/bin:$PATH"
elif [ ! -d "$(rustc --print target-libdir --target $target)" ] && ! timeout 120 rustup target add $target >/dev/null 2>&1; then
  command -v micromamba >/dev/null || {
    echo "scripts/module.sh: Rust's target $target is missing: run \`rustup target add $target\`" >&2
    exit 1
  }
  echo "installing Rust $fallback with $target into target/wasm" >&2
  # Its dependencies include another C compiler, which the module does not need. Build scripts need the host's library.
  micromamba create --yes --quiet --no-deps --prefix "$built/rust" --channel conda-forge \
    "rust=$fallback" "rust-std-$target=$fallback" "rust-std-x86_64-unknown-linux-gnu=$fallback" >&2
  PATH="$built/rust/bin:$PATH"
fi

# Much of what compiles is used only by the command line. The parser of scripts recurses, so the stack is as large as a
# main thread's on Linux. No path of this machine stays in the module.
flags="['-Aunused', '-Clink-arg=-zstack-size=8388608', '--remap-path-prefix=${CARGO_HOME:-$HOME/.cargo}=cargo']"
RUSTC_WRAPPER='' cargo rustc --locked --package ditto-author --lib --crate-type cdylib --profile wasm --target $target \
  --target-dir "$built" --config "target.$target.rustflags = $flags" "$@" >&2
echo "$built/$target/wasm/ditto_author.wasm"
