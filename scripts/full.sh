#!/usr/bin/env bash
# Runs the checks that take too long for every commit. If a part fails, the next ones
# still run. The exit code is 1 if any part failed. docs/develop/testing.md describes the parts.
#
#   scripts/full.sh                 all parts, except promises, which is a selection of long
#   scripts/full.sh mutants fuzz    these parts
set -u -o pipefail
cd "$(dirname "$0")/.."
. scripts/parts.sh

all=(race long slow simulation schedules properties mutants fuzz faults bench)
if [ $# -eq 0 ]; then set -- "${all[@]}"; fi
for name; do
  if [[ " ${all[*]} promises " != *" $name "* ]]; then
    echo "there is no part \"$name\"; the parts are: ${all[*]} promises" >&2
    exit 2
  fi
done
for name; do part "$name"; done
summary
