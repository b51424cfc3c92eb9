# The parts of .ci/run and scripts/full.sh, which read this file in the root of the repository.
# docs/develop/testing.md describes each part and its variables.

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
trap 'exit 130' INT TERM
export ROSTER_REPEATED=$work/repeated
touch "$ROSTER_REPEATED"
# With the flags of the Makefile, all parts share one build, and each program is linked once.
cp scripts/link-once.sh "$work/"
export GOFLAGS="${GOFLAGS:--trimpath} -toolexec=$work/link-once.sh"

results=() failures=0
part() { # part COMMAND…: runs a part, and notes its result and its time
  local began=$SECONDS result=passed
  echo "=== $*"
  "$@" || result=FAILED failures=$((failures + 1))
  results+=("$(printf '%-11s %s %5d s' "$*" "$result" $((SECONDS - began)))")
  echo "=== ${results[-1]}"
}
summary() { # prints a table of the parts and the repeated tests, and fails if a part failed
  printf '%s\n' '' "${results[@]}"
  printf '%-11s %12d s\n' all "$SECONDS"
  cat "$ROSTER_REPEATED"
  echo "$failures parts failed, $(wc -l <"$ROSTER_REPEATED") tests repeated"
  [ "$failures" -eq 0 ]
}

packages() { # packages TEXT: prints the packages whose tests contain TEXT
  git grep -lF "$1" -- '*_test.go' | xargs -n1 dirname | sort -u | sed 's,^,./,'
}
tests() { # tests ARGUMENT…: runs go test and prints a summary
  GOGC=400 go run ./scripts/testsummary -vet=off -count=1 "$@"
}
long_tests() { # prints the package and the name of each long test
  git grep -F -e 'func Test' -e 'require.Long(' -- '*_test.go' ':!integration/virtual' |
    awk -F '[ (]' '/:func Test/ {name = $2} /require\.Long\(/ {sub(/\/[^\/]*:.*/, ""); print "./" $0, name}'
}
# Drivers and clusters come first, since they wait most of the time. Fewer tests run at once
# than in `make test`, because the time limits of probes pass on an overloaded machine.
run_long() { # run_long LINES: runs the tests in these lines of long_tests
  local all names
  all=$(cut -d' ' -f1 <<<"$1" | awk '!seen[$0]++')
  names=$(cut -d' ' -f2 <<<"$1" | sort -u | paste -sd '|')
  scripts/test.sh -parallel "$(getconf _NPROCESSORS_ONLN)" -run "^($names)\$" \
    $(grep -E '^\./(agent|integration)' <<<"$all") $(grep -vE '^\./(agent|integration)' <<<"$all")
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
    -race -timeout 60m -p $((cpus + 1)) $computing "then" \
    -race -vet=off -count=1 -timeout 30m -p "$cpus" -parallel 2 $clusters
}
long() { run_long "$(long_tests)"; }
promises() {
  local all pattern
  all=$(long_tests)
  run_long "$(grep '^\./' .ci/promises.txt | while read -r pattern; do grep -xE "$pattern" <<<"$all"; done)"
}
# One package at a time, since these tests watch how quickly a cluster reacts.
slow() { ROSTER_TEST_SLOW=1 tests -p 1 -timeout 120m $(packages 'require.Slow('); }
simulation() { go test -count=1 -timeout 30m ./integration/virtual/; }
schedules() { make simulation; }
properties() { RAPID_CHECKS=${RAPID_CHECKS:-20000} tests -timeout 24h $(packages 'rapid.Check('); }
mutants() { scripts/mutants.sh; }
fuzz() { scripts/fuzz.sh; }
faults() {
  go build -o "$work/" ./cmd/roster ./integration/checker &&
    ROSTER_BINARY=$work/roster ROSTER_FAULTS=${ROSTER_FAULTS:-1} \
      go test -count=1 -timeout 24h -v -run "${SCENARIOS:-.}" ./integration/faults | grep -vE '^=== '
}
bench() {
  ROSTER_BENCH=${ROSTER_BENCH:-full} go test -count=1 -p 1 -timeout 60m -v -run Bench ./integration/{bench,traffic,stalwart} | grep -vE '^=== ' &&
    ROSTER_TEST_SLOW=1 go test -count=1 -timeout 30m -v -run TimeOfALostRegion ./integration/internal/dns | grep -vE '^ *=== '
}
