#!/usr/bin/env bash
# Runs tests, and prints a summary: the time of each package, the slowest tests, the
# skipped tests with their reasons, and the repeated tests.
# The arguments are those of scripts/testsummary. Without packages, all are tested.
# ROSTER_REQUIRE=daemons,root turns the named skips into failures.
# RAPID_CHECKS is the number of cases for each property (default 100).
set -u -o pipefail
cd "$(dirname "$0")/.."
# Property tests allocate much memory and keep little of it.
export GOGC="${GOGC:-400}"
export RAPID_CHECKS="${RAPID_CHECKS:-100}"
echo "$RAPID_CHECKS cases for each property"
# With -short, rapid checks a fifth of the cases.
if [[ " $* " == *" -short "* ]]; then RAPID_CHECKS=$((5 * RAPID_CHECKS)); fi
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
trap 'exit 130' INT TERM

# The tests of many packages run the program, so it is built once for all of them.
if [ -z "${ROSTER_BINARY:-}" ]; then
  race=""
  if [[ " $* " == *" -race "* ]]; then race=-race; fi
  go build $race -o "$work/" ./cmd/roster ./integration/checker || exit 1
  export ROSTER_BINARY="$work/roster"
fi
# Tests of whole clusters wait most of the time. So they start first, and two packages,
# with two tests each, run for every processor. `make lint` runs vet.
jobs=$((2 * $(getconf _NPROCESSORS_ONLN)))
if [[ " $* " != *" ./"* ]]; then set -- "$@" ./integration/... ./...; fi
go run ./scripts/testsummary -vet=off -count=1 -timeout 20m -p $jobs -parallel $jobs "$@"
