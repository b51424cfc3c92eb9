#!/usr/bin/env bash
# Shows how to call Roster's API with grpcurl. It needs no proto files, since members
# support reflection. The script lists the services, reads the status, freezes a node for
# a minute, ends the freeze, and follows events for a moment.
#
#   eval "$(scripts/dev-cluster.sh env)"; scripts/examples/grpcurl.sh node-1
#
# ROSTER_MEMBERS has the API addresses of members, separated by commas. The script uses
# the first one. If the cluster has certificates, ROSTER_CA, ROSTER_CERT and ROSTER_KEY
# are the files of an operator's certificate. GRPCURL is the program (default: the version
# in tools.mod).
set -eu -o pipefail

node=${1:?name a node, as node-1}
: "${ROSTER_MEMBERS:?set it to a member\'s API address, as 127.0.0.1:7401}"
member=${ROSTER_MEMBERS%%,*}
if [ -n "${GRPCURL:-}" ]; then
  grpcurl=("$GRPCURL")
else
  grpcurl=(go tool -modfile="$(cd "$(dirname "$0")/../.." && pwd)/tools.mod" grpcurl)
  cd "$(dirname "$0")/../.."
fi
options=(-plaintext)
if [ -n "${ROSTER_CA:-}" ]; then
  # grpcurl checks the host name, so the member's certificate must be made with --host.
  options=(-cacert "$ROSTER_CA" -cert "$ROSTER_CERT" -key "$ROSTER_KEY")
fi

# call SERVICE/METHOD BODY prints the answer.
call() { "${grpcurl[@]}" "${options[@]}" -max-time 30 -d "$2" "$member" "roster.v1.$1"; }

echo "== services"
"${grpcurl[@]}" "${options[@]}" "$member" list

echo "== what a call takes, as the .proto says it"
"${grpcurl[@]}" "${options[@]}" "$member" describe roster.v1.CreateFreezeRequest

echo "== the first word of status"
status=$(call ClusterService/GetStatus '{}') # stored first, since a closed pipe would end the script
grep -m1 -o '"state": *"[A-Z_]*"' <<<"$status"

echo "== freeze a node for a minute"
call FreezeService/CreateFreeze "{\"scope\": \"node:$node\", \"duration\": \"60s\", \"reason\": \"an example\"}"
call FreezeService/ListFreezes '{}'

echo "== end that freeze"
call FreezeService/DeleteFreeze "{\"scope\": \"node:$node\"}"

echo "== what is refused has a code and a sentence"
if call FreezeService/CreateFreeze "{\"scope\": \"node:there-is-none\", \"duration\": \"60s\", \"reason\": \"an example\"}"; then
  echo "it was not refused" >&2
  exit 1
fi 2>&1

echo "== what happened to the node"
"${grpcurl[@]}" "${options[@]}" -max-time 3 -d "{\"node\": \"$node\"}" "$member" roster.v1.EventService/WatchEvents 2>&1 || true # the time limit is not an error here
