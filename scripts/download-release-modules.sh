#!/usr/bin/env bash
# Downloads the Go modules that the last release needs. Tests build it in networks of their own,
# which reach no module proxy. It does nothing in a clone that lacks the release.
set -eu -o pipefail
cd "$(dirname "$0")/.."
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
read -r version _ < <(tail -n 1 internal/release/releases.txt)
if scripts/release-tree.sh "$version" "$work"; then go -C "$work" list -deps ./cmd/roster >/dev/null; fi
