#!/usr/bin/env bash
# Reads a report of `apidiff -m`, and refuses new exported names in the packages that
# docs/reference/api.md#compatibility calls "Roster itself". Each would have to be kept for ever.
# scripts/accepted-names.txt lists the exceptions.
set -eu -o pipefail
cd "$(dirname "$0")/.."

may_export() { # may_export FOLDER
  case $1/ in
    internal/* | */internal/* | integration/* | scripts/*) return 0 ;;
    proto/roster/*) return 0 ;; # generated code
  esac
  grep -q "^|.*\`roster/$1\`" docs/reference/api.md # it is meant for other programs
}

added='^- (\./|package roster/)([^.:]+).*: added$'
code=0
while read -r line; do
  name=${line#- ./}
  if grep -qxF -- "${name%: added}" scripts/accepted-names.txt; then continue; fi
  if [[ $line =~ $added ]] && ! may_export "${BASH_REMATCH[2]}"; then
    echo "${line#- }; fix: do not export it, move it below a folder internal, or add it to scripts/accepted-names.txt" >&2
    code=1
  fi
done
exit $code
