#!/usr/bin/env bash
# Builds a pinned geth into target/geth/bin, unless PATH has one. `scripts/setup.sh geth` checks Go first.
# With --check, it builds nothing, and fails if geth is missing.
set -euo pipefail
prefix="$(cd "$(dirname "$0")/.." && pwd)/target/geth"
version=1.17.12

if command -v geth >/dev/null || [[ "$("$prefix/bin/geth" --version 2>/dev/null)" == "geth version $version-"* ]]; then
  exit 0
fi
[ "${1:-}" != --check ] || exit 1

echo "building geth $version into target/geth (about nine processor minutes, once)"
GOBIN="$prefix/bin" go install "github.com/ethereum/go-ethereum/cmd/geth@v$version"
