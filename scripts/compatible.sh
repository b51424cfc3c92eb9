#!/usr/bin/env bash
# Checks that programs written against the last release keep working. buf breaking compares the
# protocols. apidiff compares the Go packages that docs/reference/api.md gives to users.
set -eu -o pipefail
cd "$(dirname "$0")/.."
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
apidiff=$(go tool -modfile=tools.mod -n apidiff)

# quietly COMMAND... shows the command's messages only if it fails.
quietly() { "$@" 2>"$work/log" || { cat "$work/log" >&2; return 1; }; }

read -r version _ < <(tail -n 1 internal/release/releases.txt)
tree=$work/release
mkdir "$tree"
scripts/release-tree.sh "$version" "$tree" || {
  [ $? = 3 ] || exit 1
  echo "NOT CHECKED: compatibility with $version" >&2
  exit 0
}
go tool -modfile=tools.mod buf breaking --against "$tree"

mapfile -t packages < <(sed -n '/^### Go packages/,$p' docs/reference/api.md | grep '^|' | grep -o 'roster/[a-z0-9/]*')
for package in "${packages[@]}"; do
  (cd "$tree" && quietly "$apidiff" -w "$work/api" "$package")
  quietly "$apidiff" -incompatible "$work/api" "$package" | sed "s|^- |$package: |"
done >"$work/changes"

accepted=(
  -e '^roster/agent: Capability: value changed' # it is meant to rise
  # These show types of packages that have moved. No program could import those by their former paths.
  -e '^roster/agent: (JoinOptions|SetupPlan|PlanGiveBack|PlanJoin): changed'
  -e '^roster/fsm/topology: (EffectiveUnder|ValidateUnder): changed'
  -e '^roster/fsm/whatif: (\(\*Cluster\)\.)?(Fencing|Traffic|UserFindings|Users): changed'
  # These are aliases now, with the same fields and methods.
  -e '^roster/agent: (Config|Discovery|SimulatedHost|LoadConfig|New|Inspect): changed'
  # CHANGELOG.md has the upgrade step.
  -e '^roster/fsm/topology: WithoutPresetIdle: removed'
  -e '^roster/agent: MixesUsers: removed'
)
if grep -vE "${accepted[@]}" "$work/changes" >&2; then
  echo "these changes break Go programs that use $version; fix: undo them, or give the upgrade step in CHANGELOG.md and list them in $0" >&2
  exit 1
fi
echo "the protocols of $version are kept, and so are its ${#packages[@]} documented Go packages"
