#!/usr/bin/env bash
# Unpacks the source of a release into a folder. The exit code is 3 if this clone lacks that
# commit. internal/release/releases.txt lists the releases.
#
#   scripts/release-tree.sh VERSION FOLDER
set -eu -o pipefail
version=$1 folder=$(realpath "$2")
cd "$(dirname "$0")/.."
commit=$(awk -v version="$version" '$1 == version {print $3}' internal/release/releases.txt)
if [ -z "$commit" ]; then
  echo "$version is not a release; fix: give a version of internal/release/releases.txt" >&2
  exit 1
fi
if ! git cat-file -e "$commit^{commit}" 2>/dev/null; then
  echo "this clone lacks commit $commit of release $version; fix: git fetch --unshallow" >&2
  exit 3
fi
git archive "$commit" | tar -x -C "$folder"
