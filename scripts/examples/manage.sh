#!/usr/bin/env bash
# Manages a cluster with roster's command line and jq. docs/automate/scripts.md sets it up.
# Each command of roster tries all members of ROSTER_MEMBERS, also while it waits.
set -eu -o pipefail

status() {
  roster status -o json | jq -r '.state, (.services | to_entries[] | "\(.key): \(.value.ready) ready")'
}

apply() { # apply FILE
  roster topology apply -f "$1" --yes -o json | jq -r '"revision \(.revision)"'
}

drain() { # drain NODE
  roster node drain "$1" --wait >&2
  roster node ok-to-stop "$1" >&2
  echo "$1 may stop"
}

addresses() { # addresses SERVICE: prints those that get new clients, on one line
  roster endpoint list --service "$1" -o json | jq -r '
    def host: if .host | contains(":") then "[\(.host)]" else .host end;
    [.endpoints[] | select(.gets_clients) | "\(host):\(.port)"] | sort | join(" ")'
}

follow() { # follow SERVICE
  local line shown=""
  while true; do
    # A failed call is not an empty list, so the last line stays valid.
    if line="$1: $(addresses "$1")" && [ "$line" != "$shown" ]; then
      echo "$line"
      shown=$line
    fi
    sleep 1
  done
}

case "$# ${1:-}" in
"1 status" | "2 apply" | "2 drain" | "2 follow") "$@" ;;
*)
  echo "usage: manage status | apply FILE | drain NODE | follow SERVICE" >&2
  exit 1
  ;;
esac
