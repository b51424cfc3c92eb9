#!/usr/bin/env bash
# Runs the tests that print the figures of docs/reference/performance.md. They are not a gate.
#
#   scripts/measure.sh bench|faults
set -eu -o pipefail
cd "$(dirname "$0")/.."
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
trap 'exit 130' INT TERM
go build -o "$work/" ./cmd/roster ./integration/rig/checker
export ROSTER_BINARY=$work/roster ROSTER_TEST_SOAK=1

measure() { go test -count=1 -p 1 -v "$@" | grep --line-buffered -vE '^ *=== '; }

case ${1:-} in
  bench)
    ROSTER_BENCH=${ROSTER_BENCH:-full} measure -timeout 90m -run Bench ./integration/{bench,platform,stalwart}
    measure -timeout 30m -run TimeOfALostRegion ./integration/dns
    ;;
  faults) ROSTER_FAULTS=${ROSTER_FAULTS:-1} measure -timeout 24h -run "${SCENARIOS:-.}" ./integration/faults ;;
  *)
    echo "usage: $0 bench|faults" >&2
    exit 2
    ;;
esac
