#!/usr/bin/env bash
# Prints the version of this tree: the newest release, and the time and the hash of the commit,
# as in 0.5.0+20270105093000.gabcdef0. Changes that are not committed add .modified. Debian and
# RPM sort it between that release and the next. internal/release does the same for `go build`.
set -eu -o pipefail
cd "$(dirname "$0")/.."
read -r version _ < <(tail -n 1 internal/release/releases.txt)
read -r commit seconds < <(scripts/commit.sh)
if [ -z "$commit" ]; then
  echo "$version+0.unknown"
  exit
fi
version+=+$(TZ=UTC printf '%(%Y%m%d%H%M%S)T' "$seconds").g${commit:0:7}
[ -z "$(git --git-dir=.git status --porcelain 2>/dev/null)" ] || version+=.modified
echo "$version"
