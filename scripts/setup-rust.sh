#!/usr/bin/env bash
# Installs Rust's target for the npm package's module.
# If rustup cannot add that target, micromamba installs a compiler that has it into target/wasm/rust, for scripts/module.sh.
set -euo pipefail
root="$(cd "$(dirname "$0")/.." && pwd)"
target=wasm32-unknown-unknown
prefix="$root/target/wasm/rust"
# The first release that is at least our `rust-version`, and whose target conda-forge has.
fallback=1.96.0
# An unreachable server would otherwise keep rustup waiting for minutes.
rustup_seconds=120

has_target() {
  [ -d "$("$1" --print target-libdir --target $target 2>/dev/null)" ]
}

fail() {
  echo "scripts/setup-rust.sh: $*" >&2
  exit 1
}

command -v cargo >/dev/null || fail "cargo is missing; install Rust from https://rustup.rs"

if has_target "$prefix/bin/rustc" || has_target rustc; then
  exit 0
fi
if refusal="$(timeout $rustup_seconds rustup target add $target 2>&1)" && has_target rustc; then
  exit 0
fi
if ! command -v micromamba >/dev/null; then
  echo "$refusal" >&2
  fail "Rust's target $target is missing. Make \`rustup target add $target\` work, or install micromamba, which can fetch a compiler with it."
fi

echo "installing Rust $fallback with $target into target/wasm/rust" >&2
rm -rf "$prefix"
# Its dependencies include another C compiler, which the module does not need. Build scripts need the host's library.
micromamba create --yes --quiet --no-deps --prefix "$prefix" --channel conda-forge \
  "rust=$fallback" "rust-std-$target=$fallback" "rust-std-x86_64-unknown-linux-gnu=$fallback" >&2
