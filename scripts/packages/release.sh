#!/usr/bin/env bash
# Builds a release of this commit in dist/: packages, programs, a list of all modules in
# them (SBOM, CycloneDX), and checksums. `make release` calls it. It tags and uploads
# nothing. VERSION names the release; the default is scripts/version.sh.
set -eu -o pipefail
cd "$(dirname "$0")/../.."

if [ -n "$(git status --porcelain)" ]; then
  echo "release: this checkout has changes that are not committed; fix: commit or remove them" >&2
  exit 1
fi
wanted=$(go mod edit -json | sed -n 's/.*"Toolchain": "\(.*\)".*/\1/p')
# The host's settings may forbid other toolchains, so the release names the one that it wants.
if [ -z "${GOTOOLCHAIN:-}" ] && GOTOOLCHAIN=$wanted go version >/dev/null 2>&1; then export GOTOOLCHAIN=$wanted; fi
used=$(go env GOVERSION)
if [ "$used" != "$wanted" ] && [ "$(printf '%s\n' "$used" "$wanted" | sort -V | head -n 1)" = "$used" ]; then
  echo "WARNING: this release is built with $used, and go.mod names $wanted, which fixes known vulnerabilities." >&2
  echo "WARNING: fix: run it with GOTOOLCHAIN=$wanted, or install that version of Go." >&2
fi

rm -rf dist
export VERSION=${VERSION:-$(scripts/version.sh)}
scripts/packages/build.sh
for arch in amd64 arm64; do
  cp "dist/build/roster-$arch" "dist/roster-$VERSION-linux-$arch"
done
SOURCE_DATE_EPOCH=$(git log -1 --format=%ct) \
  go tool -modfile=tools.mod cyclonedx-gomod bin -json -noserial -notimestamp -std -version "$VERSION" -output "dist/roster-$VERSION.cdx.json" dist/build/roster-amd64
rm -r dist/build
(cd dist && sha256sum -- * >SHA256SUMS)
echo "Release $VERSION, built with $used:"
cat dist/SHA256SUMS
