#!/usr/bin/env bash
# Runs `go test` with fixed seeds, and prints the summary of scripts/testsummary.
# The arguments are those of `go test`. Without packages, all are tested.
# RAPID_CHECKS is the number of cases for each property (default 100).
set -u -o pipefail
cd "$(dirname "$0")/.." || exit
. scripts/test-env.sh
export RAPID_CHECKS="${RAPID_CHECKS:-100}"

if [[ " $* " == *" -short "* ]]; then
  RAPID_CHECKS=$((5 * RAPID_CHECKS)) # with -short, rapid checks a fifth of the cases
elif [ -z "${ROSTER_BINARY:-}" ]; then
  # The tests of many packages run the program, so it is built once for all of them.
  work=$(mktemp -d)
  trap 'rm -rf "$work"' EXIT
  trap 'exit 130' INT TERM
  race=()
  if [[ " $* " == *" -race "* ]]; then race=(-race); fi
  go build "${race[@]}" -o "$work/" ./cmd/roster ./integration/rig/checker || exit 1
  export ROSTER_BINARY="$work/roster"
fi

# Many tests wait most of the time, so two packages run for every processor. `make lint` runs vet.
jobs=$((2 * $(getconf _NPROCESSORS_ONLN)))
slowest_first=(./server/raftnode ./server/leader ./agent ./server ./...)
if [[ " $* " != *" ./"* ]]; then set -- "$@" "${slowest_first[@]}"; fi
go run ./scripts/testsummary -vet=off -count=1 -timeout 20m -p $jobs -parallel $jobs "$@"
