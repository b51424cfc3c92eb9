#!/usr/bin/env bash
# Unpacks the source of the newest release into a folder. The exit code is 3 if this clone
# lacks that commit.
#
#   scripts/release-tree.sh FOLDER
set -eu -o pipefail
folder=$(realpath "$1")
cd "$(dirname "$0")/.."
release=d48a386a6d3aee04e0c0b4362063e9a984c65d6e
if ! git cat-file -e "$release^{commit}" 2>/dev/null; then
  echo "this clone lacks the released commit $release; fix: git fetch --unshallow" >&2
  exit 3
fi
git archive "$release" | tar -x -C "$folder"
