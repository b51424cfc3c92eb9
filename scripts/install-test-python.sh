#!/usr/bin/env bash
# Makes the virtual environment in which client/python is tested and checked, below the user's cache
# folder. It keeps the wheels there, so that a test can run pip without a network.
#
# Without the Python of .python-version, it prints a message and exits with 0.
set -eu -o pipefail
cd "$(dirname "$0")/.."
. scripts/test-env.sh
python=python$(cat .python-version)
requirements=scripts/python-requirements.txt

if ! "$python" --version >/dev/null 2>&1; then
  echo "test Python: $python is not installed; the tests and the checks of Python code will skip" >&2
  exit 0
fi
if cmp -s $requirements "$test_python/requirements.txt" && "$test_python/bin/$python" --version >/dev/null 2>&1; then
  exit 0
fi

echo "test Python: installing $requirements into $test_python" >&2
"$python" -m venv --clear "$test_python"
export PIP_DISABLE_PIP_VERSION_CHECK=1
"$test_python/bin/pip" download --quiet --only-binary :all: --dest "$test_python/wheels" -r $requirements
"$test_python/bin/pip" install --quiet --no-index --find-links "$test_python/wheels" -r $requirements
cp $requirements "$test_python/requirements.txt"
