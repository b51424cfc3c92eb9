#!/usr/bin/env bash
# Prints the commit of this tree and its Unix time, or an empty line if they are not known.
set -eu -o pipefail
cd "$(dirname "$0")/.."
# `git archive` fills this file.
grep -E '^[0-9a-f]+ [0-9]+$' internal/release/exported.txt ||
  git --git-dir=.git log -1 --format='%H %ct' 2>/dev/null ||
  echo
