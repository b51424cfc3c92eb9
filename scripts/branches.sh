#!/usr/bin/env bash
# Checks that no new or rewritten function has more than 15 branches, as gocyclo counts them.
# A larger function of release 0.2.0 may stay while it gets no further branch, and at most a
# quarter of its lines are new. golangci-lint cannot tell this: it sees only the first line.
set -eu -o pipefail
cd "$(dirname "$0")/.."
limit=15
release=7bd842320dbd327f1eaff58c432ae4217d8870a2
if ! git cat-file -e "$release^{commit}" 2>/dev/null; then
  echo "NOT CHECKED: the limit of branches, since this clone lacks $release; fix: git fetch --unshallow" >&2
  exit
fi
old=$(mktemp -d)
trap 'rm -rf "$old"' EXIT
git archive "$release" -- '*.go' | tar -x -C "$old"
gocyclo=$(go tool -modfile=tools.mod -n gocyclo)

large() { # large TREE: prints FOLDER:NAME, branches, file and line of each function over the limit
  (cd "$1" && "$gocyclo" -ignore '\.pb(\.gw)?\.go$' .) |
    awk -v limit=$limit '$1 > limit {split($4, at, ":"); folder = at[1]; sub(/[^\/]*$/, "", folder); print folder ":" $3, $1, at[1], at[2]}'
}
body() { sed -n "$2,/^}/p" "$1"; } # body FILE LINE
large "$old" >"$old/before"
large . >"$old/now"

code=0
while read -r name branches file line; do
  if ! read -r _ before old_file old_line < <(awk -v name="$name" '$1 == name' "$old/before"); then
    problem="is over the limit of $limit"
  elif [ "$branches" -gt "$before" ]; then
    problem="had $before in the release"
  else
    new=$(diff -w <(body "$old/$old_file" "$old_line") <(body "$file" "$line") | grep -c '^>' || true)
    if [ $((4 * new)) -le "$(body "$file" "$line" | wc -l)" ]; then continue; fi
    problem="was rewritten"
  fi
  echo "$file:$line: ${name#*:} has $branches branches, and $problem; fix: split it into functions of at most $limit" >&2
  code=1
done <"$old/now"
exit $code
