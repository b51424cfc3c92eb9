#!/usr/bin/env bash
# Runs pyflakes on all Python files that we wrote, and mypy --strict on those other than tests. The
# types of the API come from the stubs of client/python, so a wrong field is an error.
set -eu -o pipefail
cd "$(dirname "$0")/.."
. scripts/test-env.sh

if [ ! -e "$test_python/requirements.txt" ]; then
  echo "NOT CHECKED: Python code; fix: install Python $(cat .python-version), and run make setup" >&2
  exit 0
fi
git ls-files '*.py' ':!*_pb2*' | xargs "$test_python/bin/pyflakes"
git ls-files '*.py' ':!*_pb2*' ':!*/tests/*' | xargs "$test_python/bin/mypy" --config-file scripts/mypy.ini
