#!/usr/bin/env bash
# Runs each fuzz target for FUZZTIME (default 60s). Go stores a failing input in the folder
# testdata/fuzz of its package. This script also prints it, since CI keeps no files.
#
# With FUZZ_QUICK=1, each target runs for 3s, and only its own package has the counters that
# guide the fuzzer. So the other packages come from the cache of the ordinary build.
set -u -o pipefail
cd "$(dirname "$0")/.."
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
trap 'exit 130' INT TERM

build=(-fuzz=.) run=(-test.fuzztime="${FUZZTIME:-60s}")
if [ -n "${FUZZ_QUICK:-}" ]; then
  build=(-gcflags=-d=libfuzzer) run=(-test.fuzztime="${FUZZTIME:-3s}" -test.fuzzminimizetime=0)
fi
corpus=$(go env GOCACHE)/fuzz/roster

fuzz_target() { # fuzz_target FOLDER TARGET
  local folder=$1 target=$2 input
  # Go can report the end of the time as a failure. It then has no failing input.
  if (cd "$folder" && "$work/test" -test.run='^$' -test.fuzz="^$target\$" -test.fuzzcachedir="$corpus/$folder" "${run[@]}") >"$work/log" 2>&1 ||
    { grep -qx ' *context deadline exceeded' "$work/log" && ! grep -q 'Failing input' "$work/log"; }; then
    echo "ok   $folder $target: $(grep -o 'execs: [0-9]*' "$work/log" | tail -1)"
    return
  fi
  echo "FAIL $folder $target"
  cat "$work/log"
  input=$(sed -n 's/.*Failing input written to //p' "$work/log")
  if [ -n "$input" ]; then cat "$folder/$input"; fi
  return 1
}

code=0
for folder in $(git grep -l '^func Fuzz' -- '*_test.go' | xargs -n1 dirname | sort -u); do
  go test -c -vet=off -ldflags=-w "${build[@]}" -o "$work/test" "./$folder" || { code=1; continue; }
  for target in $("$work/test" -test.list='^Fuzz'); do fuzz_target "$folder" "$target" || code=1; done
done
exit $code
