#!/usr/bin/env bash
# Installs the packed @ditto/workflow in an empty project, and runs its tests and the examples' there. Then repeats every
# run of the harness in the real sandbox. Needs the debug binaries. Arguments go to vitest: `run.sh harness`.
# TARBALL names a finished tarball.
set -euo pipefail
root="$(cd "$(dirname "$0")/../.." && pwd)"
# Outside the repository, so that no import finds the repository's node_modules.
project="$(mktemp -d)"
trap 'rm -rf "$project"' EXIT
export REPOSITORY="$root" RECORD_RUNS="$project/runs.jsonl" PATH="$root/target/debug:$PATH"
export npm_config_prefer_offline=true npm_config_audit=false npm_config_fund=false npm_config_loglevel=error
# With a larger young generation, Node collects garbage less often.
export NODE_OPTIONS="--max-semi-space-size=64 ${NODE_OPTIONS:-}"

tarball="${TARBALL:-$("$root/scripts/pack.sh")}"
tarball="$(realpath --canonicalize-existing "$tarball")"
cp -r "$root/workflows/package-tests/." "$root/workflows/examples" "$root/workflows/dapp" "$project"
mkdir "$project/released"
cp -r "$root/tests/released/9e081520/state/workflow/sdk" "$project/released/9e081520"
cd "$project"
npm install "$tarball" </dev/null
node_modules/.bin/vitest run "$@"
if [ $# -eq 0 ] || [ -e "$RECORD_RUNS" ]; then
  ditto-operator workflow replay "$RECORD_RUNS"
fi
