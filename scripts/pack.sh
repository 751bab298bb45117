#!/usr/bin/env bash
# Packs the npm package @ditto/workflow into target/npm, and prints the tarball's path.
set -euo pipefail
root="$(cd "$(dirname "$0")/.." && pwd)"
"$root/scripts/setup.sh" >&2
modules="$("$root/scripts/module.sh")"
mkdir -p "$root/target/npm"
package="$(mktemp -d -p "$root/target/npm")"
trap 'rm -rf "$package"' EXIT

# crates/author/build.rs embeds the same directories for `workflow new`.
cp -r "$root/workflows/sdk/." "$root"/LICENSE-* "$package"
cp -r "$root/crates/sandbox/src/sdk" "$package/runtime"
node "$root/scripts/engine/build.js" "$modules" "$package" >&2
# The Debian package includes every tarball there.
rm -f "$root"/target/npm/*.tgz
name="$(npm pack --silent --pack-destination "$root/target/npm" "$package")"
# `workflow new` copies the engine from there.
chmod 755 "$package"
rm -rf "$root/target/npm/sdk"
mv "$package" "$root/target/npm/sdk"
echo "$root/target/npm/$name"
