#!/usr/bin/env bash
# Checks that programs written against each release keep working: its protocols, with
# buf breaking, and its exported Go API, with apidiff. It also refuses exported names that the
# newest release lacks; see scripts/new-names.sh.
set -eu -o pipefail
cd "$(dirname "$0")/.."
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
apidiff=$(go tool -modfile=tools.mod -n apidiff)

# quietly COMMAND... shows the command's messages only if it fails.
quietly() { "$@" 2>"$work/log" || { cat "$work/log" >&2; return 1; }; }

quietly "$apidiff" -m -w "$work/api" roster
mapfile -t versions < <(cut -d' ' -f1 internal/release/releases.txt | sort -V)
for version in "${versions[@]}"; do
  tree=$work/$version
  mkdir "$tree"
  scripts/release-tree.sh "$version" "$tree" || {
    [ $? = 3 ] || exit 1
    echo "NOT CHECKED: compatibility with $version" >&2
    continue
  }
  go tool -modfile=tools.mod buf breaking --against "$tree"
  (cd "$tree" && quietly "$apidiff" -m -w "$tree.api" roster)
  quietly "$apidiff" -m -incompatible "$tree.api" "$work/api" >"$work/changes"
  # Test helpers are not promised, and fsm.Schema and agent.Capability are meant to rise.
  # CHANGELOG names the packages that were removed.
  if grep -vE '^- (\./|package roster/)(integration|scripts)/|^- \./(fsm\.Schema|agent\.Capability): value changed|^- package roster/agent/daemon/stalwart: removed' "$work/changes" >&2; then
    echo "these changes break Go programs that use $version; fix: keep the old name, and add a new one" >&2
    exit 1
  fi
  echo "the protocols and the Go API of $version are kept"
  if [ "$version" = "${versions[-1]}" ]; then
    quietly "$apidiff" -m "$tree.api" "$work/api" | scripts/new-names.sh
  fi
done
