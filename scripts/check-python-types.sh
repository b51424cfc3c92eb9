#!/usr/bin/env bash
# Runs mypy --strict on all Python files other than tests. The types of the API come from the stubs
# of client/python, so a wrong field is an error.
set -eu -o pipefail
cd "$(dirname "$0")/.."

export MYPYPATH=client/python:scripts/examples:scripts/python-stubs
git ls-files '*.py' '*.pyi' ':!*_pb2*' ':!*/tests/*' ':!*/testdata/*' |
  xargs mypy --strict --config-file scripts/python-stubs/mypy.ini
