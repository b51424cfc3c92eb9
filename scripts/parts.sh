# shellcheck shell=bash
# The parts of .ci/run and scripts/full.sh, which read this file in the root of the repository.
# docs/develop/testing.md describes each part and its variables.
. scripts/test-env.sh
. scripts/gate.sh

cp scripts/link-once.sh "$work/"
GOFLAGS+=" -toolexec=$work/link-once.sh"
cpus=$(getconf _NPROCESSORS_ONLN)
# As root, the gates install the daemons. A failed installation must not turn tests into skips.
if [ "$(id -u)" = 0 ]; then export ROSTER_REQUIRE=${ROSTER_REQUIRE:-daemons,root,network,systemd}; fi

# Fewer tests run at once than in `make test`, because the time limits of probes pass on an
# overloaded machine.
run_listed() { # run_listed FLAG…: runs the tests that scripts/list-tests.sh prints into it
  local tests names packages
  tests=$(not_yet_passed | grep -E "${TESTS:-.}")
  if [ -z "$tests" ]; then
    echo "no test is left to run"
    return
  fi
  names=$(cut -d' ' -f2 <<<"$tests" | sort -u | paste -sd '|')
  mapfile -t packages < <(awk '!seen[$1]++ {print $1}' <<<"$tests")
  scripts/test.sh -parallel "$cpus" -run "^($names)\$" "$@" "${packages[@]}"
}

part_setup() { scripts/install-test-daemons.sh && scripts/install-test-python.sh && scripts/download-release-modules.sh; }
part_test() { make test; }
part_lint() { GOGC=100 make lint; } # the linters keep much of their memory
part_simulation() { scripts/simulate.sh -json -vet=off -count=1 -timeout 60m | go run ./scripts/testsummary -; }
part_promises() { { scripts/list-tests.sh promise && scripts/list-tests.sh real; } | run_listed -timeout 30m; }
part_long() { { scripts/list-tests.sh long && scripts/list-tests.sh real; } | ROSTER_TEST_SLOW=1 run_listed -timeout 60m; }
part_faults() { ROSTER_FAULTS=${ROSTER_FAULTS:-0.1} ROSTER_SEED=${ROSTER_SEED:-$fixed_seed} scripts/test.sh -timeout 120m -run "${SCENARIOS:-.}" ./integration/faults; }
part_mutants() { scripts/mutants.sh --changed; }

# Each of these tests boots several hosts, so only one package runs for every processor.
part_slow() {
  local longest='/(users|presets|guides|packages) ' # these packages start first
  { scripts/list-tests.sh slow | grep -E "$longest" && scripts/list-tests.sh slow; } | ROSTER_TEST_SLOW=1 run_listed -p "$cpus" -timeout 300m
}

part_race() {
  local -x GORACE=${GORACE:-atexit_sleep_ms=0} # by default, each program sleeps for a second at its end
  GORACE+=" suppressions='$PWD/scripts/race-suppressions.txt'"
  RAPID_CHECKS=${RAPID_CHECKS:-30} scripts/test.sh -race -short -timeout 60m -p "$cpus" ./server/... ./agent/... ./client/...
}

part_findings() {
  local package name seed code=0
  while read -r package name seed; do
    ROSTER_TEST_SOAK=1 ROSTER_FAULTS=1 ROSTER_SEED=$seed scripts/test.sh -timeout 120m -run "^$name\$" "$package" </dev/null || code=1
  done < <(grep '^\./' testdata/failed-soaks.txt)
  return $code
}
