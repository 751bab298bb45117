#!/usr/bin/env bash
# Builds a pinned geth into target/geth/bin, unless PATH has one. `scripts/setup.sh geth` installs Go first.
set -euo pipefail
prefix="$(cd "$(dirname "$0")/.." && pwd)/target/geth"
version=1.17.10
# What geth's go.mod requires, and the release that replaces an older Go.
least_go=go1.25.0
pinned_go=go1.26.8

if command -v geth >/dev/null || [[ "$("$prefix/bin/geth" --version 2>/dev/null)" == "geth version $version-"* ]]; then
  exit 0
fi
mkdir -p "$prefix"
work="$(mktemp -d "$prefix.XXXXXX")"
trap 'rm -rf "$work"' EXIT
cd "$work"

# Debian 12's Go cannot switch toolchains. It can still download one as a module, and verify it with the checksum database.
if ! printf '%s\n' $least_go "$(go env GOVERSION)" | sort --version-sort --check=quiet; then
  echo "downloading $pinned_go, because geth does not compile with $(go env GOVERSION)"
  toolchain="golang.org/toolchain@v0.0.1-$pinned_go.linux-$(go env GOHOSTARCH)"
  go mod download "$toolchain"
  cp --recursive --no-preserve=mode "$(go env GOMODCACHE)/$toolchain" go
  chmod -R +x go/bin go/pkg/tool
  export GOROOT="$work/go"
  PATH="$GOROOT/bin:$PATH"
fi

echo "building geth $version into target/geth (about nine processor minutes, once)"
GOBIN="$prefix/bin" go install "github.com/ethereum/go-ethereum/cmd/geth@v$version"
