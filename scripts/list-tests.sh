#!/usr/bin/env bash
# Prints the package and the name of each test of one kind. integration/rig/require has the levels.
#
#   scripts/list-tests.sh real|long|slow|soak|promise|property|fuzz
set -eu -o pipefail
cd "$(dirname "$0")/.."

tests_with() { # tests_with TEXT: prints the tests whose own function contains TEXT
  git grep --untracked -lzF "$1" -- '*_test.go' ':(exclude,glob)integration/virtual/*' | xargs -0 -r awk -v text="$1" '
    /^func / { name = $2; sub(/\(.*/, "", name) }
    index($0, text) && name ~ /^(Test|Fuzz)/ {
      folder = FILENAME
      sub(/\/[^\/]*$/, "", folder)
      print "./" folder, name
    }' | uniq
}

promises() {
  local long package pattern
  long=$(tests_with $'\trequire.Long(')
  grep '^\./' .ci/promises.txt | while read -r package pattern; do
    if ! grep -xE "$package ($pattern)" <<<"$long"; then
      echo ".ci/promises.txt: no long test matches $package $pattern; fix: write the test's new name" >&2
      return 1
    fi
  done
}

case ${1:-} in
  real | long | slow | soak) tests_with $'\t'"require.${1^}(" ;;
  promise) promises ;;
  property) tests_with 'rapid.Check(' ;;
  fuzz) tests_with 'func Fuzz' ;;
  *)
    echo "usage: $0 real|long|slow|soak|promise|property|fuzz" >&2
    exit 2
    ;;
esac
