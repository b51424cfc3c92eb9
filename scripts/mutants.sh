#!/usr/bin/env bash
# Applies each patch of testdata/mutants/ to a copy of the tree and runs the test that
# the patch names. The test must fail. Each patch begins with `# claim: …`, the rule that
# it breaks, and `# test: ./pkg -run 'TestName'`. With `# says: TEXT`, the test must print that text.
# MUTANTS=glob selects some patches (default: all). MUTANTS_SAMPLE=N runs only N of them, chosen
# by the hash of the commit. The others must still apply.
# MUTANTS_JOBS=N works on N copies at a time (default: 2).
set -u -o pipefail
cd "$(dirname "$0")/.."
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
trap 'exit 130' INT TERM
mkdir "$work/taken" "$work/source"

# The tree may change while the script runs.
cp -r testdata/mutants "$work/patches"
git ls-files -z | grep -zv '^testdata/mutants/' | xargs -0 cp --parents -t "$work/source"
commit=$(git rev-parse HEAD) stale=0
for patch in "$work"/patches/${MUTANTS:-*}.patch; do
  name=$(basename "$patch" .patch)
  if git apply --check "$patch"; then
    echo "$(git hash-object --stdin <<<"$commit $name") $patch" >>"$work/applying"
  else
    echo "BROKEN  $name: it no longer applies"
    stale=$((stale + 1))
  fi
done
# Patches of one package follow each other, since they share compiled packages.
sort "$work/applying" | sed -n "1,${MUTANTS_SAMPLE:-\$}p" | while read -r _ patch; do
  echo "$(sed -n 's/^# test: \([^ ]*\).*/\1/p' "$patch" | head -1) $patch"
done | sort | cut -d' ' -f2- >"$work/list"

# check_mutant TREE PATCH prints one line about a patch: caught, MISSED or BROKEN.
check_mutant() {
  local tree=$1 patch=$2 name claim args package file start=$SECONDS
  name=$(basename "$patch" .patch)
  claim=$(sed -n 's/^# claim: //p' "$patch" | head -1)
  args=$(sed -n 's/^# test: //p' "$patch" | head -1)
  package=${args%% *}
  if [ -z "$claim" ] || [[ "$args" != *" -run "* ]]; then
    echo "BROKEN  $name: it must begin with '# claim:' and '# test: ./pkg -run NAME'"
    return
  fi
  # Goroutines run in random order, so a story may need several runs. The first failure ends them.
  if [[ "$args" == *TestStories/* ]]; then args+=" -test.count=10"; fi
  (cd "$tree" && git apply "$patch")
  rm -f "$tree.test"
  # Linking takes most of the time, so the program has no debug information.
  if ! (cd "$tree" && go test -c -trimpath -vet=off -ldflags='-s -w' -o "$tree.test" "$package") >"$tree.log" 2>&1 || [ ! -x "$tree.test" ]; then
    echo "BROKEN  $name: it does not compile"
  elif (cd "$tree/$package" && eval "'$tree.test' -test.timeout=5m -test.failfast ${args/* -run /-test.run }") >"$tree.log" 2>&1; then
    echo "MISSED  $name: $claim"
  elif grep -q '^flag provided but not defined' "$tree.log"; then
    echo "BROKEN  $name: its test does not begin"
  elif ! grep -qF "$(sed -n 's/^# says: //p' "$patch")" "$tree.log"; then
    echo "MISSED  $name: its test fails with another message"
  else
    echo "caught  $name: $claim ($((SECONDS - start)) s)"
  fi
  # `git apply -R` could undo the change at a similar place, and so break the next mutants.
  sed -n 's,^+++ b/,,p' "$patch" | while read -r file _; do cp "$work/source/$file" "$tree/$file"; done
}

# worker NUMBER makes a copy of the tree and takes patches until none is left.
worker() {
  local tree=$work/tree$1 i=0 patch
  cp -r "$work/source" "$tree"
  while read -r patch; do
    i=$((i + 1))
    if mkdir "$work/taken/$i" 2>/dev/null; then check_mutant "$tree" "$patch"; fi
  done <"$work/list"
}

for job in $(seq "${MUTANTS_JOBS:-2}"); do worker "$job" & done | tee "$work/said"
caught=$(grep -c '^caught' "$work/said")
wanted=$(wc -l <"$work/list")
echo "$caught mutants caught, $((wanted - caught)) missed, $stale no longer apply, in $SECONDS s"
[ "$stale" -eq 0 ] && [ "$caught" -eq "$wanted" ] && [ "$wanted" -gt 0 ]
