#!/usr/bin/env bash
# A program for go's flag -toolexec. Go's build cache keeps no linked program, so each
# `go test` and `go build` would link again. This script keeps the linker's output in its
# own folder, under the build id, which is a hash of all inputs of the link.
set -eu
# Only programs below these folders run in several parts of CI. The others would only fill the disk.
[[ $1 == */link && ${TOOLEXEC_IMPORTPATH:-} =~ ^roster/(agent|cmd|integration) ]] || exec "$@"
id='' output='' previous=''
for argument; do
  if [ "$previous" = -o ]; then output=$argument; fi
  if [[ $argument == -buildid=* ]]; then id=${argument#*=}; fi
  previous=$argument
done
[ -n "$id" ] || exec "$@"

kept=$(dirname "$0")/${id//\//.}
if [ -e "$kept" ]; then exec cp "$kept" "$output"; fi
"$@"
# Another link of the same program may run now, and must not see half a file.
cp "$output" "$kept.$$"
mv "$kept.$$" "$kept"
