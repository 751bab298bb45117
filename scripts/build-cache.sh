#!/usr/bin/env bash
# Keeps the compiled dependencies outside the checkout, so that a new checkout on this machine need not compile them again.
# Our own crates are never kept. There is one archive, for one compiler, lock file and set of profiles.
#
#   scripts/build-cache.sh restore      copies them into target/, unless something has been compiled there
#   scripts/build-cache.sh save         replaces an archive that no longer matches
set -euo pipefail
cd "$(dirname "$0")/.."
cache="${XDG_CACHE_HOME:-$HOME/.cache}/ditto-ci"
key="$({ rustc -vV && cat Cargo.lock Cargo.toml scripts/module.sh; } | sha256sum | cut -c1-16)"
archive="$cache/$key.tar"
# The programs and tests, then the WebAssembly module and its macros.
profiles=(target/debug target/wasm/wasm target/wasm/wasm32-unknown-unknown/wasm)

# Lists the dependencies' files. `deno_v8` is our patch.
dependencies() {
  local profile
  for profile in "${profiles[@]}"; do
    find "$profile"/{.fingerprint,build} -mindepth 1 -maxdepth 1 ! -name 'ditto*' ! -name 'deno_v8-*'
    find "$profile/deps" -maxdepth 1 -name 'lib*.*' ! -name 'libditto*' ! -name 'libdeno_v8-*'
  done
}

restore() {
  [ -f "$archive" ] && [ ! -e target/debug ] || return 0
  echo "restoring compiled dependencies from $archive"
  # Cargo does not notice a truncated library.
  tar --extract --file "$archive" || rm -rf "${profiles[@]}" "$archive"
}

save() {
  [ ! -f "$archive" ] || return 0
  mkdir -p "$cache"
  draft="$(mktemp "$cache/draft.XXXXXX")"
  trap 'rm -f "$draft"' EXIT
  # The POSIX format keeps fractions of seconds, which cargo compares.
  dependencies | tar --create --format=posix --file "$draft" --files-from -
  rm -f "$cache"/*.tar
  mv "$draft" "$archive"
}

case "${1:-}" in
  restore) restore ;;
  save) save ;;
  *)
    echo "usage: scripts/build-cache.sh restore|save" >&2
    exit 2
    ;;
esac
