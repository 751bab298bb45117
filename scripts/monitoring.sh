#!/usr/bin/env bash
# Runs a command (the end-to-end tests) under a real Prometheus, and then checks that dashboards, alerts, metrics and
# runbook match each other and the collected data: grafana/README.md. Without a command, it only checks the files. With
# `--faults`, it breaks nodes of a devnet and checks whom the alerts page.
set -euo pipefail
cd "$(dirname "$0")/.."
tools=$(scripts/prometheus.sh)
export PATH="$tools:$PATH" PYTHONDONTWRITEBYTECODE=1
if [ "${1:-}" = --faults ]; then
  # It imports the package `scenarios`.
  PYTHONPATH=$PWD exec grafana/faults.py "${@:2}"
fi
(
  cd grafana/prometheus
  promtool check config prometheus.yml
  # promtool compares all annotations, so the tests get the rules without the runbook's texts. Each text ends
  # where the indentation returns to that of its key.
  copy=$(mktemp -d)
  trap 'rm -rf "$copy"' EXIT
  sed -zE 's/\n {10}(description|action): [>|]-?(\n+ {12}[^\n]*)+//g' alerts.yml >"$copy/alerts.yml"
  cp alerts_test.yml "$copy"
  # With less garbage collection, this is faster.
  GOGC=800 promtool test rules "$copy/alerts_test.yml"
)
grafana/dashboards.py --check
grafana/schema.py
if [ $# -eq 0 ]; then
  exec grafana/check.py
fi
exec grafana/live.py "$@"
