#!/usr/bin/env bash
# Runs every fixed test once. If a part fails, the next ones still run. The exit code is 1 if any
# part failed. docs/develop/testing.md describes the parts.
#
#   scripts/full.sh                all parts
#   CONTINUE=1 scripts/full.sh     what has not passed in the last run of all parts
#   scripts/full.sh race mutants   these parts
set -u -o pipefail
cd "$(dirname "$0")/.." || exit
. scripts/parts.sh
export ROSTER_SCHEDULES=${ROSTER_SCHEDULES:-300}

all=(test lint simulation long race mutants faults slow findings)
for name; do
  if ! declare -F "part_$name" >/dev/null; then
    echo "there is no part \"$name\"; fix: choose from ${all[*]} promises, or use make hunt or make bench" >&2
    exit 2
  fi
done
if [ $# -gt 0 ]; then
  for name; do part "$name"; done
  summary
  exit
fi

unset TESTS SCENARIOS MUTANTS # a part must not be recorded as passed after a selection
records=$PWD/.results/full
if [ "${CONTINUE:-}" != 1 ]; then rm -rf "$records"; fi
mkdir -p "$records"
echo "If this run stops or fails, continue it with: make full CONTINUE=1"
for name in "${all[@]}"; do part "$name"; done
summary
