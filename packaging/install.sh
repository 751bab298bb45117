#!/usr/bin/env bash
# Tries what docs/operator/install.md promises: `cargo install --git` in an empty directory. Then the installed
# operator runs a new workflow, and both nodes run a network. Needs the devnet (`make programs`), a C compiler and access to
# registries; run it where GitHub cannot be reached to see that the build fetches nothing else. It installs the last commit,
# without later changes to the files.
#
#   packaging/install.sh [cargo install's options]      such as --debug
set -euo pipefail
repository="$(cd "$(dirname "$0")/.." && pwd)"
work="$(mktemp -d)"
trap 'rm -rf "$work"' EXIT
mkdir "$work/empty"
cd "$work/empty"
[ -x "$repository/target/debug/ditto-devnet" ] || { echo "packaging/install.sh: run \`make programs\` first" >&2; exit 1; }

# A login shell's variables, and those with which cargo reaches its registries, but none that could change the build.
# Cargo would leave its own temporary directory, some gigabytes, behind after a failure.
kept=(HOME="$HOME" PATH="$PATH" LANG=C.UTF-8 CARGO_TARGET_DIR="${CARGO_TARGET_DIR:-$work/target}")
for name in CARGO_HOME RUSTUP_HOME http_proxy https_proxy no_proxy SSL_CERT_FILE; do
  [ -z "${!name:-}" ] || kept+=("$name=${!name}")
done
env -i "${kept[@]}" cargo install --locked --git "file://$repository" --root "$work" "$@" ditto-operator ditto-aggregator

"$work/bin/ditto-operator" workflow new tried
"$work/bin/ditto-operator" workflow check tried
cd "$repository"
target/debug/ditto-devnet --bin-dir "$work/bin" --operators 4 --workflows 8 --watchers 20 --vaults 2 --slots 6 --brief
echo "both nodes are installed from the last commit, and run a network"
