# shellcheck shell=bash
# The environment of all gates. Their scripts read this file.

# With -trimpath, all clones and copies of the tree share one build cache.
GOFLAGS=$(go env GOFLAGS)
if [[ $GOFLAGS != *-trimpath* ]]; then GOFLAGS+=" -trimpath"; fi
export GOFLAGS

# A gate makes the same choices every time, and adds no file to the tree.
fixed_seed=20261217
export RAPID_SEED=${RAPID_SEED:-$fixed_seed} RAPID_NOFAILFILE=true

# Properties and the linker allocate much memory and keep little of it.
export GOGC=${GOGC:-400}

# The virtual environment that scripts/install-test-python.sh makes.
# shellcheck disable=SC2034 # the scripts that read this file use it
test_python=${XDG_CACHE_HOME:-$HOME/.cache}/roster/python
