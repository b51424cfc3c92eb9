#!/usr/bin/env bash
# Checks that no new or rewritten function has more than 15 branches, as gocyclo counts them.
# A larger function of release 0.2.0 may stay while it gets no further branch, and at most a
# quarter of its lines are new. golangci-lint cannot tell this: it sees only the first line.
set -eu -o pipefail
cd "$(dirname "$0")/.."
limit=15
# This stays 0.2.0, the last release without the limit. Otherwise each release would allow a further
# quarter of new lines, and a large function could be rewritten in steps.
release=$(awk '$1 == "0.2.0" {print $3}' internal/release/releases.txt)
if ! git cat-file -e "$release^{commit}" 2>/dev/null; then
  echo "NOT CHECKED: the limit of branches, since this clone lacks $release; fix: git fetch --unshallow" >&2
  exit
fi
old=$(mktemp -d)
trap 'rm -rf "$old"' EXIT
git archive "$release" -- '*.go' | tar -x -C "$old"
gocyclo=$(go tool -modfile=tools.mod -n gocyclo)

large() { # large TREE: prints PACKAGE.NAME, branches, file and line of each function over the limit
  (cd "$1" && "$gocyclo" -ignore '\.pb(\.gw)?\.go$' .) |
    awk -v limit=$limit '$1 > limit {split($4, at, ":"); print $2 "." $3, $1, at[1], at[2]}'
}
body() { sed -n "$2,/^}/p" "$1"; } # body FILE LINE
large "$old" >"$old/before"
large . >"$old/now"

# The folder does not count, since a package may move. So several functions can have the name.
released() { # released NAME BRANCHES FILE LINE: reports whether a function is still that of the release
  local name branches file line new
  while read -r name branches file line; do
    if [ "$name" != "$1" ] || [ "$branches" -lt "$2" ]; then continue; fi
    new=$(diff -w <(body "$old/$file" "$line") <(body "$3" "$4") | grep -c '^>')
    if [ $((4 * new)) -le "$(body "$3" "$4" | wc -l)" ]; then return 0; fi
  done <"$old/before"
  return 1
}

code=0
while read -r name branches file line; do
  if ! released "$name" "$branches" "$file" "$line"; then
    echo "$file:$line: $name has $branches branches, and is new, rewritten or has grown; fix: split it into functions of at most $limit" >&2
    code=1
  fi
done <"$old/now"
exit $code
