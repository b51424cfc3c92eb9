#!/usr/bin/env bash
# Builds the program with its version. The same commit and the same Go give the same file.
#
#   scripts/build.sh OUTPUT    VERSION, GOOS and GOARCH can be set
set -eu -o pipefail
output=$(realpath -m "$1")
cd "$(dirname "$0")/.."

version=${VERSION:-$(scripts/version.sh)} time=''
read -r commit seconds < <(scripts/commit.sh)
[ -z "$commit" ] || time=$(TZ=UTC printf '%(%Y-%m-%dT%H:%M:%SZ)T' "$seconds")
# Without cgo, the program needs no library of the host.
CGO_ENABLED=0 go build -trimpath -buildvcs=false -o "$output" \
  -ldflags "-s -w -X main.version=$version -X main.commit=$commit -X main.commitTime=$time" ./cmd/roster
