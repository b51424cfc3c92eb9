#!/usr/bin/env bash
# Runs the simulation so that each seed replays exactly. The arguments are flags of `go test`.
# If this version of Go does not take the overlay, the simulation runs without it, and says so.
set -eu -o pipefail
cd "$(dirname "$0")/.."
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
trap 'exit 130' INT TERM

# Go refuses an overlay for a toolchain in its module cache. So that one gets a second path.
root=$(go env GOROOT)
if [[ $root == "$(go env GOMODCACHE)"/* ]]; then
  ln -s "$root" "$work/go"
  root=$work/go
  export GOROOT=$root GOTOOLCHAIN=local PATH=$root/bin:$PATH
fi

flags=(-trimpath -overlay "$work/overlay.json")
if ! go run ./scripts/overlay "$root" "$work" || ! go build "${flags[@]}" runtime; then
  echo "the simulation runs without exact replay" >&2
  flags=(-trimpath)
fi
go test "${flags[@]}" -vet=off -count=1 -timeout 60m "$@" ./integration/virtual
