#!/usr/bin/env bash
# Builds the binaries of an earlier release from git history, into target/chaos/COMMIT. Does nothing if they exist.
# With --release they are optimised, and go to target/chaos/COMMIT--release.
set -euo pipefail
commit="${1:?usage: build-release.sh COMMIT [--release]}"
cd "$(dirname "$0")/../.."
binaries="$PWD/target/chaos/$commit${2:-}"
[ ! -d "$binaries" ] || exit 0

git cat-file -e "$commit^{commit}" 2>/dev/null || {
  echo "This checkout lacks commit $commit. Run 'git fetch --unshallow', or name its binaries: make chaos OLD=FOLDER" >&2
  exit 1
}
tree="$binaries.source"
mkdir -p "$tree/binaries"
git archive "$commit" | tar --extract --directory "$tree"
ln -sfn "$PWD/node_modules" "$tree/node_modules"
cd "$tree"
cargo build --locked --workspace --bins --target-dir target "${@:2}"
find target -maxdepth 2 -type f -executable -name 'ditto-*' -exec cp {} binaries \;
mv binaries "$binaries"
rm -rf "$tree"
