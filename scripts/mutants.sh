#!/usr/bin/env bash
# Applies each patch of testdata/mutants/ to a copy of the tree and runs the test that
# the patch names. The test must fail. Each patch begins with `# claim: …`, the rule that
# it breaks, and `# test: ./pkg -run 'TestName'`. With `# says: TEXT`, the test must print that text.
#
#   scripts/mutants.sh             all mutants
#   scripts/mutants.sh --changed   those whose patch, patched files or tests differ from the commit
#                                  MUTANTS_SINCE (default: the newest release)
#   scripts/mutants.sh --check     only checks that each patch applies
#
# MUTANTS=glob selects some patches (default: all).
# MUTANTS_JOBS=N works on N copies at a time (default: 2).
set -u -o pipefail
cd "$(dirname "$0")/.." || exit
. scripts/test-env.sh
mode=${1:---all}
if ! [[ $mode =~ ^--(all|changed|check)$ ]]; then
  echo "usage: $0 [--changed|--check]" >&2
  exit 2
fi
simulation=./integration/virtual
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
trap 'exit 130' INT TERM
mkdir "$work/taken" "$work/source"

package_of() { sed -n 's/^# test: \([^ ]*\).*/\1/p' "$1" | head -1; }
patched_by() { sed -n 's,^+++ b/\([^[:space:]]*\).*,\1,p' "$1"; }

files_of() { # files_of PATCH: prints the patch, the files that it changes, and those of its tests
  local package names
  package=$(package_of "$1")
  echo "testdata/mutants/$(basename "$1")"
  patched_by "$1"
  if [ "$package" = $simulation ]; then
    git ls-files $simulation
  else
    names=$(grep '^# test: ' "$1" | grep -oE 'Test\w+' | paste -sd '|')
    git grep -lE "^func ($names)" -- "$package"/*_test.go
  fi
}

selected() { # selected PATCH
  [ "$mode" != --changed ] || grep -qxFf "$work/changed" <(files_of "$1")
}

if [ "$mode" = --changed ]; then
  since=${MUTANTS_SINCE:-$(sort -V internal/release/releases.txt | awk 'END {print $3}')}
  if ! git diff --name-only "$since" -- >"$work/changed"; then
    echo "this clone lacks the commit $since, so all mutants run"
    mode=--all
  fi
fi

# The tree may change while the script runs.
cp -r testdata/mutants "$work/patches"
touch "$work/selected"
stale=0
for patch in "$work"/patches/${MUTANTS:-*}.patch; do
  if ! git apply --check "$patch"; then
    echo "BROKEN  $(basename "$patch" .patch): it no longer applies"
    stale=$((stale + 1))
  elif selected "$patch"; then
    echo "$(package_of "$patch") $patch" >>"$work/selected"
  fi
done
if [ "$mode" = --check ]; then exit $((stale > 0)); fi
git ls-files -z | grep -zv '^testdata/mutants/' | xargs -0 cp --parents -t "$work/source"
# Patches of one package follow each other, since they share compiled packages.
sort "$work/selected" | cut -d' ' -f2- >"$work/list"
# Most mutants share one build, in which a variable switches one of them on.
cp -r "$work/source" "$work/switches"
mapfile -t patches <"$work/list"
go run ./scripts/switches "$work/switches" "${patches[@]}" >"$work/have-switches" || exit

build_tests() { # build_tests PACKAGE OUTPUT
  # Linking takes most of the time, so the program has no debug information.
  local flags=(-c -vet=off -ldflags='-s -w' -o "$2")
  if [ "$1" = $simulation ]; then
    scripts/simulate.sh "${flags[@]}"
  else
    go test "${flags[@]}" "$1"
  fi
}

# verdict TREE PROGRAM PATCH runs the test of a patch, and prints one line: caught, MISSED or BROKEN.
verdict() {
  local tree=$1 program=$2 patch=$3 name claim args output start=$SECONDS
  name=$(basename "$patch" .patch)
  claim=$(sed -n 's/^# claim: //p' "$patch" | head -1)
  args=$(sed -n 's/^# test: //p' "$patch" | head -1)
  output=$work/$name.log
  local -x ROSTER_MUTANT=$name
  if [ -z "$claim" ] || [[ "$args" != *" -run "* ]]; then
    echo "BROKEN  $name: it must begin with '# claim:' and '# test: ./pkg -run NAME'"
  elif [ ! -x "$program" ]; then
    echo "BROKEN  $name: it does not compile"
  elif (cd "$tree/${args%% *}" && eval "'$program' -test.timeout=15m -test.failfast ${args/* -run /-test.run }") >"$output" 2>&1 </dev/null; then
    echo "MISSED  $name: $claim"
  elif grep -q '^flag provided but not defined' "$output"; then
    echo "BROKEN  $name: its test does not begin"
  elif grep -q '^panic: test timed out' "$output"; then
    echo "BROKEN  $name: its test did not end in time, so it proves nothing"
  elif ! grep -qF "$(sed -n 's/^# says: //p' "$patch")" "$output"; then
    echo "MISSED  $name: its test fails with another message"
  else
    echo "caught  $name: $claim ($((SECONDS - start)) s)"
  fi
}

# caught_by_switch PATCH tries a mutant in the tree that has all of them. It prints only a success.
caught_by_switch() {
  local package program
  grep -qxF "$(basename "$1" .patch)" "$work/have-switches" || return 1
  package=$(package_of "$1")
  program=$work/switches/$package/mutants.test
  (
    flock 9 # one worker builds it for all
    cd "$work/switches" || exit
    if [ ! -e "$program" ]; then build_tests "$package" "$program" >&2 || touch "$program"; fi
  ) 9>"$program.lock"
  verdict "$work/switches" "$program" "$1" | grep '^caught'
}

# check_alone TREE PATCH builds a tree with one patch, and prints the verdict.
check_alone() {
  local tree=$1 patch=$2 file
  rm -f "$tree.test"
  (cd "$tree" && git apply "$patch" && build_tests "$(package_of "$patch")" "$tree.test") >&2
  verdict "$tree" "$tree.test" "$patch"
  # `git apply -R` could undo the change at a similar place, and so break the next mutants.
  patched_by "$patch" | while read -r file; do cp "$work/source/$file" "$tree/$file"; done
}

# worker NUMBER makes a copy of the tree and takes patches until none is left.
worker() {
  local tree=$work/tree$1 i=0 patch
  cp -r "$work/source" "$tree"
  while read -r patch; do
    i=$((i + 1))
    if mkdir "$work/taken/$i" 2>/dev/null; then caught_by_switch "$patch" || check_alone "$tree" "$patch"; fi
  done <"$work/list"
}

for job in $(seq "${MUTANTS_JOBS:-2}"); do worker "$job" & done | tee "$work/said"
awk -F '[ :]+' '{print ($1 == "caught" ? "pass" : "fail"), "mutant", $2}' "$work/said" >>"${ROSTER_RESULTS:-/dev/null}"
caught=$(grep -c '^caught' "$work/said")
wanted=$(wc -l <"$work/list")
echo "$caught mutants caught, $((wanted - caught)) missed, $stale no longer apply, in $SECONDS s"
[ "$stale" -eq 0 ] && [ "$caught" -eq "$wanted" ]
