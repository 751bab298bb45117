#!/usr/bin/env bash
# Prints the directory that contains `prometheus` and `promtool`: the one in PATH, or Debian's package, unpacked below
# target/. The package is not installed, so its service does not start.
set -euo pipefail
cd "$(dirname "$0")/.."
if command -v prometheus >/dev/null && command -v promtool >/dev/null; then
  dirname "$(command -v prometheus)"
  exit
fi
program=$(scripts/unpack-deb.sh prometheus usr/bin/prometheus)
dirname "$program"
