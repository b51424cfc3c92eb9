#!/usr/bin/env bash
# Shows how to call Roster's API with curl: JSON over HTTP, on a member's --http-listen
# port. The script reads the status, cordons a node and uncordons it. It shows that a
# write with a request id is safe to repeat, that a request accepts the values of an answer,
# and how a refused call looks. Then it follows events for a moment.
#
#   eval "$(scripts/dev-cluster.sh env)"; scripts/examples/curl.sh node-1
#
# ROSTER_HTTP is the URL of the member's port, such as https://localhost:7402. If the
# cluster has certificates, ROSTER_CA, ROSTER_CERT and ROSTER_KEY are the files of an
# operator's certificate.
set -eu -o pipefail

node=${1:?name a node, as node-1}
: "${ROSTER_HTTP:?set it to a member\'s HTTP port, as https://localhost:7402}"
tls=()
if [ -n "${ROSTER_CA:-}" ]; then
  tls=(--cacert "$ROSTER_CA" --cert "$ROSTER_CERT" --key "$ROSTER_KEY")
fi

# call SERVICE/METHOD BODY prints the answer. If the call is refused, the script ends.
call() {
  local answer
  answer=$(curl -sS --max-time 30 "${tls[@]}" -H 'Content-Type: application/json' -d "$2" -w '\n%{http_code}' "$ROSTER_HTTP/roster.v1.$1")
  if [ "${answer##*$'\n'}" != 200 ]; then
    printf '%s: HTTP %s\n%s\n' "$1" "${answer##*$'\n'}" "${answer%$'\n'*}" >&2
    return 1
  fi
  printf '%s\n' "${answer%$'\n'*}"
}

echo "== the first word of status"
status=$(call ClusterService/GetStatus '{}') # stored first, since a closed pipe would end the script
grep -m1 -o '"state": *"[a-z_]*"' <<<"$status"

echo "== what a node is wanted to serve, and why"
call AssignmentService/ListAssignments "{\"node\": \"$node\"}"

echo "== a write, twice under one request id: it is done once, and answers the same"
id=$(cat /proc/sys/kernel/random/uuid)
body="{\"request_id\": \"$id\", \"id\": \"$node\", \"reason\": \"an example\"}"
first=$(call NodeService/CordonNode "$body")
again=$(call NodeService/CordonNode "$body")
echo "$first"
[ "$first" = "$again" ] || {
  echo "the second answer is another: $again" >&2
  exit 1
}

echo "== and back; a write that is not repeated needs no request id"
call NodeService/UncordonNode "{\"id\": \"$node\"}"

echo "== what a script reads, it can send back: the topology's text, compared with itself"
topology=$(call TopologyService/GetTopology '{}')
call TopologyService/DiffTopology "{$(grep -m1 -o '"source": ".*"' <<<"$topology")}"

echo "== a misspelt key is refused, not left out"
if call NodeService/GetNode "{\"nmae\": \"$node\"}"; then
  echo "it was not refused" >&2
  exit 1
fi 2>&1

echo "== what happened to the node; a stream is an object a line"
{ curl -s --max-time 3 -N "${tls[@]}" -H 'Content-Type: application/json' -d "{\"node\": \"$node\"}" \
  "$ROSTER_HTTP/roster.v1.EventService/WatchEvents" || [ $? -eq 28 ]; } # 28: the time limit was reached
