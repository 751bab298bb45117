#!/usr/bin/env bash
# Builds the packages of an earlier release from git history, with that release's own script, into target/debian-COMMIT.
# Does nothing if they exist.
set -euo pipefail
commit="${1:?usage: build-release.sh COMMIT}"
cd "$(dirname "$0")/.."
packages="$PWD/target/debian-$commit"
[ ! -d "$packages" ] || exit 0

git cat-file -e "$commit^{commit}" 2>/dev/null || {
  echo "This checkout lacks commit $commit. Run 'git fetch --unshallow', or name its packages in OLD_PACKAGES." >&2
  exit 1
}
tree="$packages.source"
mkdir -p "$tree/target" target/tools
git archive "$commit" | tar --extract --directory "$tree"
ln -sfn "$PWD/node_modules" "$tree/node_modules"
ln -sfn "$PWD/target/tools" "$tree/target/tools"
env --unset=CARGO_TARGET_DIR "$tree/scripts/deb.sh"
mv "$tree/target/debian" "$packages"
rm -rf "$tree"
