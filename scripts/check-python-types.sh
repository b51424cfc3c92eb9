#!/usr/bin/env bash
# Runs mypy --strict on all Python files. The types of the API come from the proto files, so a
# wrong field is an error.
set -eu -o pipefail
cd "$(dirname "$0")/.."

types=$(mktemp -d)
trap 'rm -rf "$types"' EXIT
protoc -I proto --mypy_out="quiet:$types" --mypy_grpc_out="quiet:$types" proto/roster/v1/*.proto
git ls-files '*.py' '*.pyi' | MYPYPATH=$types xargs mypy --strict --config-file scripts/python-stubs/mypy.ini
