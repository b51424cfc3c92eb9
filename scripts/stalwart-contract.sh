#!/usr/bin/env bash
# Runs the contract tests against a Stalwart program: the facts about it that Roster relies on.
# It needs root, and the packages postgresql and redis-server. The tests get a network without a way out,
# since Stalwart downloads its web pages and spam rules at each start.
set -eu -o pipefail
if [ ! -x "${1:-}" ]; then
  echo "STALWART names no program; fix: run make contract STALWART=/usr/local/bin/stalwart" >&2
  exit 2
fi
ROSTER_TEST_STALWART=$(realpath "$1")
export ROSTER_TEST_STALWART
cd "$(dirname "$0")/.."
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
chmod 755 "$work"
package=agent/mailserver/stalwart
go test -c -o "$work/contract" "./$package"
cd "$package"
unshare --net sh -c 'ip link set lo up && exec "$@"' sh "$work/contract" -test.v -test.timeout 30m -test.run "${TESTS:-^TestContract}"
