#!/usr/bin/env bash
# Searches for new faults with new seeds, and saves each finding as a case that a gate replays.
# The searches share the time, which includes their builds. The exit code is 1 after a finding.
#
#   scripts/hunt.sh TIME [schedules|soaks|properties|fuzz]…
#
# TESTS is a pattern that selects among the lines of scripts/list-tests.sh.
set -u -o pipefail
cd "$(dirname "$0")/.." || exit
. scripts/test-env.sh
unset RAPID_SEED RAPID_NOFAILFILE

if [ -z "${1:-}" ] || ! [[ $1 =~ ^(([0-9]+)h)?(([0-9]+)m)?(([0-9]+)s)?$ ]]; then
  echo "the time is \"${1:-}\"; fix: write a duration, as in make hunt TIME=1h30m" >&2
  exit 2
fi
end_of_hunt=$((10#0${BASH_REMATCH[2]} * 3600 + 10#0${BASH_REMATCH[4]} * 60 + 10#0${BASH_REMATCH[6]}))
shift

work=$(mktemp -d)
# A test that is stopped cannot delete its files. Daemons read them as other users.
export TMPDIR=$work/t
chmod 755 "$work"
mkdir -m 1777 "$TMPDIR"
logs=.results/hunt
findings=() running=''
trap 'rm -rf "$work"' EXIT
trap 'kill $running 2>/dev/null; exit 130' INT TERM
out_of_time=124 # the exit code of timeout

run_until() { # run_until END FOLDER COMMAND…: runs a command, with its output in $work/log
  local left=$(($1 - SECONDS)) folder=$2
  shift 2
  if [ $left -le 0 ]; then return $out_of_time; fi
  # The terminal's interrupt does not reach timeout. The trap passes it on, which needs `wait`.
  env -C "$folder" timeout --kill-after 10 $left "$@" >"$work/log" 2>&1 &
  running=$!
  wait $running
}

report() { # report CODE WHAT: prints the result of run_until. Fails if it is a finding
  local code=$1 what=$2 log
  case $code in
    0) echo "ok      $what" ;;
    "$out_of_time") echo "stopped $what: the time is over" ;;
    *)
      mkdir -p $logs
      log=$logs/$(date +%Y%m%d-%H%M%S)-${#findings[@]}.log
      cp "$work/log" "$log"
      tail -n 40 "$log"
      findings+=("FOUND   $what; see $log")
      echo "${findings[-1]}"
      return 1
      ;;
  esac
}

build() { # build PACKAGE FLAG…: builds the package's tests as $work/test, unless they are there
  if [ "${built:-}" = "$*" ]; then return; fi
  built=''
  run_until "$end" . go test -c -vet=off -ldflags=-w -o "$work/test" "$@" || {
    report $? "the build of $1"
    return 1
  }
  built=$*
}

# Packages come in random order, so short hunts reach different ones. Each is built once.
shuffled() { # shuffled KIND: prints the tests of a kind
  scripts/list-tests.sh "$1" | grep -E "${TESTS:-.}" | shuf | sort --stable --random-sort --key 1,1
}

for_each() { # for_each KIND: calls try_KIND PACKAGE TEST SECONDS, with equal shares of the time
  local tests tried=0 share package name
  mapfile -t tests < <(shuffled "$1")
  while [ $tried -lt ${#tests[@]} ] && [ $SECONDS -lt "$end" ]; do
    share=$(((end - SECONDS) / (${#tests[@]} - tried)))
    read -r package name <<<"${tests[tried]}"
    "try_$1" "$package" "$name" $((share > 2 ? share : 2))
    tried=$((tried + 1))
  done
  echo "$tried of ${#tests[@]} tests had their turn"
}

# Cases differ much in their cost. So a property runs in rounds, which grow while they are short.
try_property() {
  build "$1" || return
  local stop=$((SECONDS + $3)) round=100 cases=0 code=0 began
  while [ $SECONDS -lt $stop ]; do
    began=$SECONDS
    run_until "$end" "$1" "$work/test" -test.run="^$2\$" -rapid.checks=$round -rapid.shrinktime=10s
    code=$?
    if [ $code -ne 0 ]; then break; fi
    cases=$((cases + round))
    if [ $((SECONDS - began)) -lt 2 ]; then round=$((2 * round)); fi
  done
  report $code "$1 $2, after $cases cases"
}

try_fuzz() {
  build "$1" -fuzz=. || return
  run_until "$end" "$1" "$work/test" -test.run='^$' -test.fuzz="^$2\$" -test.fuzztime="$3s" \
    -test.fuzzminimizetime=5s -test.fuzzcachedir="$(go env GOCACHE)/fuzz/roster/$1"
  local code=$?
  # Go can report the end of the time as a failure. It then has no failing input.
  if grep -qx ' *context deadline exceeded' "$work/log" && ! grep -q 'Failing input' "$work/log"; then code=0; fi
  report $code "$1 $2 $(grep -o 'execs: [0-9]*' "$work/log" | tail -1)"
}

# A soak has its own length, so it may take all the time of its search.
try_soak() {
  build "$1" || return
  local seed=$SRANDOM code
  # Daemons would outlive a test that is stopped. They end with a namespace, which needs root as they do.
  local contained=(unshare --pid --fork --kill-child --mount-proc sh -c '"$0" "$@"; exit $?')
  if ! "${contained[@]}" true 2>/dev/null; then contained=(); fi
  ROSTER_TEST_SOAK=1 ROSTER_FAULTS=1 ROSTER_SEED=$seed run_until "$end" "$1" "${contained[@]}" "$work/test" -test.v -test.run="^$2\$"
  code=$?
  if [ $code -eq 0 ] && grep -q "^--- SKIP: $2 " "$work/log"; then
    echo "skipped $1 $2: this machine lacks what it needs"
  elif ! report $code "$1 $2, seed $seed"; then
    echo "$1 $2 $seed" >>testdata/failed-soaks.txt
  fi
}

search_properties() { for_each property; }
search_fuzz() { for_each fuzz; }
search_soaks() { for_each soak; }

# The simulation needs time to shrink and save a finding. It may take that from later searches.
search_schedules() {
  run_until "$end" . scripts/simulate.sh -c -vet=off -o "$work/simulation" || {
    report $? "the build of the simulation"
    return
  }
  local seconds=$(((end - SECONDS) * 2 / 5)) family code
  for family in Random Long; do
    ROSTER_SIMULATION_TIME=${seconds}s run_until $end_of_hunt integration/virtual "$work/simulation" -test.v -test.run="^Test${family}Schedules"
    code=$?
    # It can be stopped after it has found a fault, while it still shrinks the story.
    if grep -qE '^seed [0-9]+ shows ' "$work/log"; then code=1; fi
    report $code "${family,} schedules for $seconds s"
  done
}

if [ $# -eq 0 ]; then
  if [ $end_of_hunt -ge 3600 ]; then
    set -- schedules soaks properties fuzz
  else
    echo "Soaks and tours are left out. They need TIME=1h or more, or PARTS=soaks."
    set -- schedules properties fuzz
  fi
fi
for name; do
  if ! declare -F "search_$name" >/dev/null; then
    echo "there is no search \"$name\"; fix: choose from schedules soaks properties fuzz" >&2
    exit 2
  fi
done
while [ $# -gt 0 ]; do
  end=$((SECONDS + (end_of_hunt - SECONDS) / $#))
  echo "=== $1, for $((end - SECONDS)) s"
  "search_$1"
  shift
done

if [ ${#findings[@]} -gt 0 ]; then
  printf '%s\n' '' "${findings[@]}" 'Commit these cases together with their fixes:'
  git status --short --untracked-files=all -- '*testdata/*'
fi
echo "${#findings[@]} findings, in $SECONDS s"
[ ${#findings[@]} -eq 0 ]
