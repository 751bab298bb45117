#!/usr/bin/env bash
# Builds an earlier release from git history, and prints the directory with the result. Each is built once.
#
#   scripts/earlier-release.sh COMMIT              its debug binaries
#   scripts/earlier-release.sh COMMIT packages     its Debian packages, with debug binaries
set -euo pipefail
fail() { echo "scripts/earlier-release.sh: $*" >&2; exit 1; }
commit="${1:?usage: earlier-release.sh COMMIT [packages]}"
kind="${2:-debug}"
[[ $kind =~ ^(debug|packages)$ ]] || fail "the second argument must be 'packages', not '$kind'"
root="$(cd "$(dirname "$0")/.." && pwd)"
result="$root/target/earlier/$commit-$kind"
tree="$result.source"

# Uses that release's own script, in the debug profile and with little compression.
build_packages() {
  mkdir -p "$root/target/tools"
  ln -sfn "$root/target/tools" target/tools
  sed --in-place --expression 's/ --no-build / --no-build --fast /' scripts/deb.sh
  if [ -e scripts/programs.sh ]; then
    ln -sfn debug target/dev
    PROFILE=dev scripts/deb.sh
  else
    # Release 0.4 has no choice of profile, and does not install its npm packages.
    ln -sfn "$root/node_modules" node_modules
    ln -sfn debug target/release
    sed --in-place --expression 's/^cargo build --release /cargo build /' scripts/deb.sh
    scripts/deb.sh
  fi
  mv target/debian "$result"
}

build_binaries() {
  cargo build --locked --workspace --bins
  mkdir -p binaries
  find target -maxdepth 2 -type f -executable -name 'ditto-*' -exec cp {} binaries \;
  mv binaries "$result"
}

if [ ! -d "$result" ]; then
  git -C "$root" cat-file -e "$commit^{commit}" 2>/dev/null || fail "this checkout lacks commit $commit; run 'git fetch --unshallow'"
  mkdir -p "$tree/target"
  git -C "$root" archive "$commit" | tar --extract --directory "$tree"
  cd "$tree"
  unset CARGO_TARGET_DIR
  # The tree lies in this checkout, whose commit its binaries would otherwise report.
  export GIT_CEILING_DIRECTORIES="$root/target"
  case $kind in
    debug) build_binaries ;;
    packages) build_packages ;;
  esac >&2
  rm -rf "$tree"
fi
echo "$result"
