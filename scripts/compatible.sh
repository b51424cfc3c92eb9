#!/usr/bin/env bash
# Checks that programs written against the newest release keep working: its protocols, with
# buf breaking, and its exported Go API, with apidiff.
set -eu -o pipefail
cd "$(dirname "$0")/.."
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir "$work/release"
scripts/release-tree.sh "$work/release" || {
  [ $? = 3 ] && echo "NOT CHECKED: compatibility with the release" >&2
  exit
}
go tool -modfile=tools.mod buf breaking --against "$work/release"

apidiff=$(go tool -modfile=tools.mod -n apidiff)
(cd "$work/release" && "$apidiff" -m -w "$work/old" roster 2>"$work/log") || { cat "$work/log" >&2; exit 1; }
"$apidiff" -m -w "$work/new" roster 2>"$work/log" || { cat "$work/log" >&2; exit 1; }
# Test helpers are not promised, and fsm.Schema is meant to rise.
"$apidiff" -m -incompatible "$work/old" "$work/new" 2>"$work/log" >"$work/changes" || { cat "$work/log" >&2; exit 1; }
if grep -vE '^- (\./|package roster/)(integration|scripts)/|^- \./fsm\.Schema: value changed' "$work/changes" >&2; then
  echo "these changes break Go programs that use the release; fix: keep the old name, and add a new one" >&2
  exit 1
fi
echo "the protocols and the Go API of the release are kept"
