#!/usr/bin/env bash
# Applies each patch of testdata/mutants/ to a copy of the tree and runs the test that
# the patch names. The test must fail. Each patch begins with `# claim: …`, the rule that
# it breaks, and `# test: ./pkg -run 'TestName'`. With `# says: TEXT`, the test must print that text.
# MUTANTS=glob selects some patches (default: all). MUTANTS_EVERY=N uses every Nth patch.
# MUTANTS_JOBS=N works on N copies at a time (default: 2).
set -u -o pipefail
cd "$(dirname "$0")/.."
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
trap 'exit 130' INT TERM
mkdir "$work/taken"

cp -r testdata/mutants "$work/patches" # the tree may change while the script runs
# Patches of one package follow each other, since they share compiled packages.
n=0
for patch in "$work"/patches/${MUTANTS:-*}.patch; do
  n=$((n + 1))
  if [ $((n % ${MUTANTS_EVERY:-1})) -ne 0 ]; then continue; fi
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
  if ! patch -s -p1 --dry-run -d "$tree" <"$patch" >/dev/null 2>&1; then
    echo "BROKEN  $name: it no longer applies"
    return
  fi
  patch -s -p1 --backup -d "$tree" <"$patch" >/dev/null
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
  # `patch -R` could undo the change at a similar place, and so break the next mutants.
  sed -n 's,^+++ b/,,p' "$patch" | while read -r file _; do mv "$tree/$file.orig" "$tree/$file"; done
}

# worker NUMBER makes a copy of the tree and takes patches until none is left.
worker() {
  local tree=$work/tree$1 i=0 patch
  mkdir "$tree"
  git ls-files -z | grep -zv '^testdata/mutants/' | xargs -0 cp --parents -t "$tree"
  while read -r patch; do
    i=$((i + 1))
    if mkdir "$work/taken/$i" 2>/dev/null; then check_mutant "$tree" "$patch"; fi
  done <"$work/list"
}

for job in $(seq "${MUTANTS_JOBS:-2}"); do worker "$job" & done | tee "$work/said"
caught=$(grep -c '^caught' "$work/said")
wanted=$(wc -l <"$work/list")
echo "$caught mutants caught, $((wanted - caught)) missed, in $SECONDS s"
[ "$caught" -eq "$wanted" ] && [ "$wanted" -gt 0 ]
