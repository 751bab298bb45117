#!/usr/bin/env bash
# Packs the npm package @ditto/workflow into target/npm, and prints the tarball's path.
set -euo pipefail
root="$(cd "$(dirname "$0")/.." && pwd)"
package="$(mktemp -d)"
trap 'rm -rf "$package"' EXIT

# crates/author/build.rs embeds the same directories for `workflow new`.
cp -r "$root/workflows/sdk/." "$root"/LICENSE-* "$package"
cp -r "$root/crates/sandbox/src/sdk" "$package/runtime"
# As text, so that every bundler takes it without configuration.
module="$("$root/scripts/module.sh")"
printf 'export const MODULE = "%s";\n' "$(gzip --best --no-name <"$module" | base64 | tr -d '\n')" >"$package/engine/module.js"
mkdir -p "$root/target/npm"
name="$(npm pack --silent --pack-destination "$root/target/npm" "$package")"
echo "$root/target/npm/$name"
