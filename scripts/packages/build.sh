#!/usr/bin/env bash
# Builds the packages for Debian and RPM systems; `make packages` calls it.
#
#   ARCHS="amd64 arm64"   processors
#   FORMATS="deb rpm"     kinds of packages
#   VERSION               default: scripts/version.sh
#   DIST=dist             folder for the packages
set -eu -o pipefail
cd "$(dirname "$0")/../.."
archs=${ARCHS:-amd64 arm64} formats=${FORMATS:-deb rpm} dist=${DIST:-dist}
export VERSION=${VERSION:-$(scripts/version.sh)}
# Times in the packages, so that two builds of a commit are the same.
export SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(scripts/commit.sh | cut -d' ' -f2)}
export BUILD=$dist/build
mkdir -p "$BUILD"/{man,completion}

for arch in $archs; do
  GOOS=linux GOARCH=$arch scripts/build.sh "$BUILD/roster-$arch"
done

# Manual pages and completions come from the program that runs on this machine.
program=$BUILD/roster-$(go env GOHOSTARCH)
[[ " $archs " == *" ${program##*-} "* ]] || scripts/build.sh "$program"
rm -f "$BUILD"/man/*
"$program" man "$BUILD/man"
gzip -9n "$BUILD"/man/*.1
for shell in bash fish zsh; do
  "$program" completion "$shell" >"$BUILD/completion/$shell"
done

for arch in $archs; do
  for format in $formats; do
    ARCH=$arch go tool -modfile=tools.mod nfpm package --config scripts/packages/nfpm.yaml --packager "$format" --target "$dist/"
  done
done
