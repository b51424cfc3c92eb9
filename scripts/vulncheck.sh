#!/usr/bin/env bash
# Looks for known vulnerabilities in the code that the program calls, with govulncheck.
# GOVULNDB names the database: the URL of a mirror, or file:// with a folder.
#
# Exit codes: 0 none found · 1 the check did not run · 2 the database cannot be reached ·
# 3 vulnerabilities were found
set -u -o pipefail
cd "$(dirname "$0")/.." || exit
database=${GOVULNDB:-https://vuln.go.dev}

case $database in
  file://*) test -r "${database#file://}/index/db.json" ;;
  *) curl --silent --show-error --fail --location --max-time 20 --output /dev/null "$database/index/db.json" ;;
esac || {
  echo "vulncheck: nothing was checked: the database $database cannot be reached" >&2
  echo "  fix: set GOVULNDB to a mirror, or to file:// and a folder with a copy" >&2
  exit 2
}
go tool -modfile=tools.mod govulncheck -db "$database" ./cmd/roster
