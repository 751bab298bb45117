#!/usr/bin/env bash
# Lints one crate in rustc's place, with warnings denied: scripts/lint.sh. Writes empty files where cargo expects programs and
# libraries, so that it does not lint again what has not changed.
set -euo pipefail
args=() name='' extra='' out='' kind='' previous=''
for arg in "$@"; do
  case "$previous" in
    --crate-name) name="$arg" ;;
    --out-dir) out="$arg" ;;
    --crate-type) kind="$arg" ;;
  esac
  case "$arg" in
    --test) kind=test ;;
    extra-filename=*) extra="${arg#*=}" ;;
    --emit=*) arg=--emit=dep-info,metadata ;;
    # Our own libraries are those that rustc made.
    *=*/libditto_*.r*) arg="${arg%%=*}=$LIBRARIES/$(basename "${arg%-*}").rlib" ;;
  esac
  previous="$arg"
  args+=("$arg")
done
# Cargo asks for the compiler's version, and runs build scripts, which link ditto_package_files.
if [ -z "$out" ] || [[ "$name" == build_script_* || "$name" == ditto_package_files ]]; then
  exec clippy-driver "$@" -Dwarnings
fi
if [ "$kind" = lib ] && ! grep -rqF 'not(test)' "$CARGO_MANIFEST_DIR/src"; then
  # Its tests contain the same code.
  cp "$LIBRARIES/lib$name.d" "$out/$name$extra.d"
  : >"$out/lib$name$extra.rmeta"
else
  clippy-driver "${args[@]}" -Dwarnings
fi
case "$kind" in
  lib) : >"$out/lib$name$extra.rlib" ;;
  *) : >"$out/$name$extra" ;;
esac
