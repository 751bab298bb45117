#!/usr/bin/env bash
# Unpacks a Debian package below target/, and prints the path of one of its programs. The package is not installed, so its
# service does not start.
#
#   scripts/unpack-deb.sh PACKAGE PROGRAM
set -euo pipefail
cd "$(dirname "$0")/.."
package=$1
tools="${CARGO_TARGET_DIR:-$PWD/target}/$package"
if [ ! -x "$tools/$2" ]; then
  mkdir -p "$tools"
  as_root=()
  [ "$(id -u)" -eq 0 ] || as_root=(sudo)
  fetch() { (cd "$tools" && apt-get download -qq "$package"); }
  # The package lists may be empty on a new machine and outdated on an old one. They are fetched only if the download
  # fails.
  { fetch || { "${as_root[@]}" apt-get update -qq && fetch; }; } >&2
  dpkg-deb --extract "$tools/$package"_*.deb "$tools"
  rm -f "$tools/$package"_*.deb
fi
echo "$tools/$2"
