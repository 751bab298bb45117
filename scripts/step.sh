#!/usr/bin/env bash
# Runs one step of `make test` or `make check`, and records its wall time and its processor time.
#
#   scripts/step.sh NAME COMMAND...      writes target/steps/NAME.log, and prints it when the step ends
#   scripts/step.sh --all COMMAND...     runs a command that runs steps, and then prints their times
set -uo pipefail
steps="$(cd "$(dirname "$0")/.." && pwd)/target/steps"
name=$1
shift

# Appends the time at which the command started, its wall, user and system seconds, and its result to the table.
timed() {
  local row=$1
  shift
  local started=$EPOCHSECONDS
  local TIMEFORMAT='%0R %0U %0S'
  local status=0
  { time "$@" 2>&3 3>&- || status=$?; } 3>&2 2>"$steps/$row.time"
  echo "$started $row $(tail -n 1 "$steps/$row.time") $status" >>"$steps/times"
  return $status
}

print_times() {
  local began
  began=$(awk '$2 == "total" { print $1 }' "$steps/times")
  printf '\n%-16s %7s %7s %10s\n' step start wall processor
  { grep -v ' total ' "$steps/times" | sort -n; grep ' total ' "$steps/times"; } | awk -v began="$began" '
    function minutes(seconds) { return sprintf("%d:%02d", seconds / 60, seconds % 60) }
    { printf "%-16s %7s %7s %10s%s\n", $2, minutes($1 - began), minutes($3), minutes($4 + $5), ($6 ? "  FAILED" : "") }'
}

status=0
if [ "$name" = --all ]; then
  rm -rf "$steps"
  mkdir -p "$steps"
  timed total "$@" || status=$?
  print_times
  exit $status
fi

echo "started $name, which writes to target/steps/$name.log"
# Without the flags of the make that runs the steps: its job slots would limit cargo's.
MAKEFLAGS='' timed "$name" "$@" </dev/null >"$steps/$name.log" 2>&1 || status=$?
(
  # One step prints at a time.
  flock 9
  echo "== $name"
  cat "$steps/$name.log"
  [ $status -eq 0 ] || echo "== $name FAILED; steps that have started will finish"
) 9>"$steps/lock"
exit $status
