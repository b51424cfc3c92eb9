#!/usr/bin/env bash
# Runs the checks that take too long for every commit. If a part fails, the next ones
# still run. The exit code is 1 if any part failed.
#
#   scripts/full.sh                 all parts
#   scripts/full.sh mutants fuzz    these parts
#   scripts/full.sh --slice faults  a short slice of faults, as in .ci/run, or of mutants
#
# Parts, in their order:
#   race        the tests of `make test` and the long ones, under the race detector
#   long        the tests that call require.Long, which `make test` skips
#   slow        the tests that take minutes: live changes between all models, failover
#   schedules   random failures of a whole cluster in virtual time (ROSTER_SCHEDULES: how many)
#   properties  every property test with more cases (RAPID_CHECKS: how many)
#   mutants     breaks each safety rule on purpose; the test of the rule must fail (MUTANTS)
#   fuzz        every fuzz target (FUZZTIME: how long)
#   faults      breaks clusters of real processes (ROSTER_FAULTS, SCENARIOS)
#   bench       prints measured times and the machine, and checks nothing (ROSTER_BENCH)
set -u -o pipefail
cd "$(dirname "$0")/.."

slice=false
if [ "${1:-}" = --slice ]; then
  slice=true
  shift
fi

packages() { # packages TEXT: prints the packages whose tests contain TEXT
  git grep -lF "$1" -- '*_test.go' | xargs -n1 dirname | sort -u | sed 's,^,./,'
}
names() { # names TEXT: prints the tests that contain TEXT, separated by |
  git grep -hF -e 'func Test' -e "$1" -- '*_test.go' |
    awk -F '[ (]' -v text="$1" '/^func Test/ {name = $2} index($0, text) {print name}' | sort -u | paste -sd '|'
}
tests() { # tests ARGUMENT…: runs go test and prints a summary
  GOGC=400 go run ./scripts/testsummary -vet=off -count=1 "$@"
}

# The race detector makes programs several times slower. So the tests that compute run
# first. Then the clusters of real processes run, fewer at a time than in `make test`.
race() {
  local cpus computing clusters
  cpus=$(getconf _NPROCESSORS_ONLN)
  # By default, each program sleeps for a second before it exits.
  local -x GORACE=${GORACE:-atexit_sleep_ms=0}
  computing=$(go list ./... | sed 's,^roster/,./,' | awk '!/^\.\/integration\// || /^\.\/integration\/virtual/')
  clusters=$(go list ./integration/... | sed 's,^roster/,./,' | grep -v '^\./integration/virtual')
  RAPID_CHECKS=${RAPID_CHECKS:-30} ROSTER_SCHEDULES=${ROSTER_SCHEDULES:-2} scripts/test.sh \
    -race -p $((cpus + 1)) $computing "then" \
    -race -vet=off -count=1 -timeout 30m -p "$cpus" -parallel 2 $clusters
}
# Drivers and clusters come first, since they wait most of the time. Fewer tests run at once
# than in `make test`, because the time limits of probes pass on an overloaded machine.
long() {
  local all
  all=$(packages 'require.Long(')
  scripts/test.sh -parallel "$(getconf _NPROCESSORS_ONLN)" -run "^($(names 'require.Long('))\$" $(grep -E '^\./(agent|integration)' <<<"$all") $(grep -vE '^\./(agent|integration)' <<<"$all")
}
# One package at a time, since these tests watch how quickly a cluster reacts.
slow() { ROSTER_TEST_SLOW=1 tests -p 1 -timeout 60m $(packages 'require.Slow('); }
schedules() { ROSTER_SCHEDULES=${ROSTER_SCHEDULES:-1000} tests -timeout 3h -run RandomSchedules ./integration/virtual; }
properties() { RAPID_CHECKS=${RAPID_CHECKS:-20000} tests -timeout 24h $(packages 'rapid.Check('); }
mutants() { MUTANTS_EVERY=${MUTANTS_EVERY:-$($slice && echo 4 || echo 1)} scripts/mutants.sh; }
fuzz() {
  local file target failed=0
  for file in $(git grep -lE '^func Fuzz' -- '*_test.go'); do
    for target in $(grep -oE '^func Fuzz[A-Za-z0-9_]+' "$file" | cut -c6-); do
      go test "./$(dirname "$file")" -run '^$' -fuzz "^$target\$" -fuzztime "${FUZZTIME:-60s}" || failed=1
    done
  done
  return $failed
}
# A slice makes the same choices every time, for the same reason as .ci/run's properties.
faults() {
  local work code
  work=$(mktemp -d)
  go build -o "$work/" ./cmd/roster ./integration/checker &&
    ROSTER_BINARY=$work/roster ROSTER_FAULTS=${ROSTER_FAULTS:-$($slice && echo slice || echo 1)} \
      ROSTER_SEED=${ROSTER_SEED:-$($slice && echo 20261217)} \
      go test -count=1 -timeout 24h -v -run "${SCENARIOS:-.}" ./integration/faults | grep -vE '^=== '
  code=$?
  rm -rf "$work"
  return $code
}
bench() {
  ROSTER_BENCH=${ROSTER_BENCH:-full} go test -count=1 -timeout 60m -v -run Bench ./integration/bench | grep -vE '^=== '
}

all=(race long slow schedules properties mutants fuzz faults bench)
parts=("$@")
if [ ${#parts[@]} -eq 0 ]; then parts=("${all[@]}"); fi
for part in "${parts[@]}"; do
  if [[ " ${all[*]} " != *" $part "* ]]; then
    echo "there is no part \"$part\"; the parts are: ${all[*]}" >&2
    exit 2
  fi
done

# The last lines name the tests that any part repeated. .ci/run does this itself.
repeated=""
if [ -z "${ROSTER_REPEATED:-}" ]; then
  repeated=$(mktemp)
  trap 'rm -f "$repeated"' EXIT
  export ROSTER_REPEATED=$repeated
fi

summary=() code=0 number=0
for part in "${parts[@]}"; do
  number=$((number + 1)) began=$SECONDS result=passed
  echo "=== $part ($number of ${#parts[@]})"
  if ! "$part"; then
    result=FAILED code=1
  fi
  summary+=("$(printf '%-11s %s after %d s' "$part" "$result" $((SECONDS - began)))")
  echo "=== ${summary[-1]}"
done
printf '\n%s\n' "All parts, $SECONDS s:"
printf '  %s\n' "${summary[@]}"
if [ -n "$repeated" ]; then cat "$repeated"; fi
exit $code
