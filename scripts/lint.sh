#!/usr/bin/env bash
# Checks the format, the scripts and the proto files, and runs the linters of .golangci.yml, also
# on tests. It checks that go.mod and the generated code are up to date, that the mutants apply,
# and that the API of each release is kept. It runs no tests.
set -eu -o pipefail
cd "$(dirname "$0")/.."
buf() { go tool -modfile=tools.mod buf "$@"; }

unformatted=$(git ls-files '*.go' ':!*.pb.go' | xargs gofmt -l)
if [ -n "$unformatted" ]; then
  printf 'not formatted; run gofmt -w on:\n%s\n' "$unformatted" >&2
  exit 1
fi
if command -v shellcheck >/dev/null; then
  # SC2148 asks for a first line "#!", which scripts that are embedded in Go do not have.
  git ls-files .ci/run '*.sh' ':!*/templates/*' | xargs shellcheck --external-sources --severity=warning --exclude=SC2148
else
  echo "NOT CHECKED: shellcheck is not installed; fix: run make setup as root" >&2
fi
scripts/check-python.sh
scripts/generate-python.sh --check
go mod tidy -diff
scripts/mutants.sh --check
scripts/list-tests.sh promise >/dev/null # fails for a promise without a test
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

go tool -modfile=lint.mod golangci-lint run ./...
