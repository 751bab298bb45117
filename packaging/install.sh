#!/usr/bin/env bash
# Tries what docs/operator/install.md promises: `cargo install --git` in an empty directory. Then the installed binary runs a new
# workflow. Needs a C compiler and access to registries; run it where GitHub cannot be reached to see that the build
# fetches nothing else. It installs the last commit, without later changes to the files.
#
#   packaging/install.sh [cargo install's options]      such as --debug
set -euo pipefail
repository="$(cd "$(dirname "$0")/.." && pwd)"
work="$(mktemp -d)"
trap 'rm -rf "$work"' EXIT
mkdir "$work/empty"
cd "$work/empty"

# A login shell's variables, and those with which cargo reaches its registries, but none that could change the build.
# Cargo would leave its own temporary directory, some gigabytes, behind after a failure.
kept=(HOME="$HOME" PATH="$PATH" LANG=C.UTF-8 CARGO_TARGET_DIR="${CARGO_TARGET_DIR:-$work/target}")
for name in CARGO_HOME RUSTUP_HOME http_proxy https_proxy no_proxy SSL_CERT_FILE; do
  [ -z "${!name:-}" ] || kept+=("$name=${!name}")
done
env -i "${kept[@]}" cargo install --locked --git "file://$repository" --root "$work" "$@" ditto-operator

"$work/bin/ditto-operator" workflow new tried
"$work/bin/ditto-operator" workflow check tried
echo "the operator is installed from the last commit, and runs a workflow"
