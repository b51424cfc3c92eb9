#!/usr/bin/env bash
# Checks the format and the proto files, and runs the linters of .golangci.yml.
# It also checks that the generated code is up to date and the API of the release is kept. It runs no tests.
set -eu -o pipefail
cd "$(dirname "$0")/.."
buf() { go tool -modfile=tools.mod buf "$@"; }

unformatted=$(gofmt -l $(git ls-files '*.go' | grep -v '\.pb\.go$'))
if [ -n "$unformatted" ]; then
  printf 'not formatted; run gofmt -w on:\n%s\n' "$unformatted" >&2
  exit 1
fi
buf lint
scripts/compatible.sh

fresh=$(mktemp -d)
trap 'rm -rf "$fresh"' EXIT
buf generate -o "$fresh"
buf generate --template buf.gen.http.yaml -o "$fresh"
stale=$(cd "$fresh" && find . -type f | while read -r file; do cmp -s "$file" "$OLDPWD/$file" || echo "$file"; done)
if [ -n "$stale" ]; then
  printf 'generated code is stale; run make generate:\n%s\n' "$stale" >&2
  exit 1
fi

go tool -modfile=tools.mod golangci-lint run ./...
