# shellcheck shell=bash
# Runs the parts of a gate, and counts their results. .ci/run and scripts/full.sh read this file.
#
# The folder $records has these files for each part:
#   NAME.results   lines "pass|fail|skip PACKAGE [TEST]" and "REPEATED …", which the part appends
#   NAME.passed    its line for the summary, once it has passed

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
trap 'exit 130' INT TERM
records=$work
table=() failed_parts=0

part() { # part NAME: runs the function part_NAME, unless the records say that it has passed
  local name=$1 began=$SECONDS result=passed line
  local -x ROSTER_RESULTS=$records/$name.results
  if [ -e "$records/$name.passed" ]; then
    table+=("$(cat "$records/$name.passed")")
    return
  fi
  touch "$ROSTER_RESULTS"
  sed -i '/^fail /d' "$ROSTER_RESULTS" # these tests run again

  echo "=== $name"
  "part_$name" || result=FAILED
  line=$(printf '%-11s %s %5d s' "$name" "$result" $((SECONDS - began)))
  table+=("$line")
  echo "=== $line"
  if [ $result = passed ]; then
    echo "$line, in an earlier run at $(git describe --always --dirty 2>/dev/null)" >"$records/$name.passed"
    return
  fi
  failed_parts=$((failed_parts + 1))
  # A failure without a failed test, as in lint or in a build, counts as one.
  if ! grep -qE '^fail \S+ \S+$' "$ROSTER_RESULTS"; then echo "fail part $name" >>"$ROSTER_RESULTS"; fi
}

not_yet_passed() { # copies the lines "./PACKAGE TEST" whose package has not passed in this part
  local package name
  while read -r package name; do
    if ! grep -qxF "pass roster/${package#./}" "$ROSTER_RESULTS"; then echo "$package $name"; fi
  done
}

summary() { # prints the parts, the repeated and failed tests, and the counts. Fails if a part failed
  printf '%s\n' '' "${table[@]}"
  printf '%-11s %12d s\n' all "$SECONDS"
  # Each test counts once. It is skipped only if no part ran it.
  awk '
    BEGIN { rank["skip"] = 1; rank["pass"] = 2; rank["fail"] = 3 }
    $1 == "REPEATED" { print; next }
    $1 == "fail" { print "FAILED", $2, $3 }
    NF == 3 && rank[$1] > rank[result[$2, $3]] { result[$2, $3] = $1 }
    END {
      for (test in result) count[result[test]]++
      printf "%d passed, %d failed, %d skipped\n", count["pass"], count["fail"], count["skip"]
    }' "$records"/*.results
  [ $failed_parts -eq 0 ]
}
