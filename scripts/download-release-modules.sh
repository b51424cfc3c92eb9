#!/usr/bin/env bash
# Downloads the Go modules that the releases need. Tests build those in networks of their own,
# which reach no module proxy. A release that this clone lacks is left out.
set -eu -o pipefail
cd "$(dirname "$0")/.."
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
for version in $(awk '/^[0-9]/ {print $1}' internal/release/releases.txt); do
  mkdir "$work/$version"
  if scripts/release-tree.sh "$version" "$work/$version"; then go -C "$work/$version" list -deps ./cmd/roster >/dev/null; fi
done
