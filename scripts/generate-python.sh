#!/usr/bin/env bash
# Generates the stubs of client/python from the proto files, unless they are up to date.
#
#   scripts/generate-python.sh [--check]
#
# Each protoc prints other bytes, and the code of a newer one does not run with Debian's protobuf. So
# only Debian's protoc may generate. --check needs none: it compares the checksums of sources and stubs.
set -eu -o pipefail
cd "$(dirname "$0")/.."
export LC_ALL=C
package=client/python
record=$package/generated.sha256

checksums() {
  sha256sum proto/roster/v1/*.proto $package/roster/client/*.proto $package/roster/*/*_pb2*.py*
}

if differences=$(checksums | diff -N $record -); then exit; fi
if [ "${1:-}" = --check ]; then
  echo "the Python stubs are stale; run make generate. These files have changed:" >&2
  awk '/^[<>]/ {print $3}' <<<"$differences" | sort -u >&2
  exit 1
fi
if [[ $(/usr/bin/protoc --version) != "libprotoc 3.21."* ]]; then
  echo "the Python stubs need protoc 3.21; fix: run make setup as root, on Debian 12 or 13" >&2
  exit 1
fi

fresh=$(mktemp -d)
trap 'rm -rf "$fresh"' EXIT
generate() { PATH=/usr/bin:$PATH protoc --python_out="$fresh" --mypy_out="quiet:$fresh" "$@"; }
generate -I $package $package/roster/client/*.proto
generate -I proto --plugin=protoc-gen-grpc_python=/usr/bin/grpc_python_plugin \
  --grpc_python_out="$fresh" --mypy_grpc_out="quiet:$fresh" proto/roster/v1/*.proto
rm -f $package/roster/*/*_pb2*.py*
cp -r "$fresh/roster" $package
checksums >$record
