#!/usr/bin/env bash
# Runs a cluster of one member with a release, and keeps what its operator keeps: certificates, a
# join token, a recovery file and a snapshot. No private key is among them, unless it is encrypted.
# It uses the ports 17400 and 17401 on loopback.
#
#   scripts/freeze-trust.sh PROGRAM FOLDER
set -eu -o pipefail
roster=$(realpath "$1") out=$2
work=$(mktemp -d)
member=
trap '[ -z "$member" ] || { kill "$member"; wait "$member" || true; }; rm -rf "$work"' EXIT
mkdir "$out"
export HOME=$work XDG_CONFIG_HOME=$work ROSTER_MEMBERS=127.0.0.1:17401

"$roster" init --data "$work/m1" --cluster frozen --name m1 --own-authority \
  --address "$ROSTER_MEMBERS" --raft-address 127.0.0.1:17400 >/dev/null
"$roster" server --data "$work/m1" 2>"$work/log" &
member=$!
export ROSTER_CA=$work/m1/admin/ca.pem ROSTER_CERT=$work/m1/admin/certificate.pem
export ROSTER_KEY=$ROSTER_CERT
for _ in {1..30}; do
  # The member needs a moment to lead.
  "$roster" user create anna --role operator --out "$work/anna" >/dev/null 2>&1 && break
  sleep 1
done

"$roster" token create agent | grep -o 'roster-agent-[A-Za-z0-9_-]*' | sort -u >"$out/token"
ROSTER_PASSPHRASE='frozen passphrase' "$roster" ca export "$out/recovery"
"$roster" member snapshot save "$out/snapshot"
cp "$ROSTER_CA" "$out/ca.pem"
without_key() { sed -n '/BEGIN CERTIFICATE/,/END CERTIFICATE/p' "$1/certificate.pem"; }
without_key "$work/m1" >"$out/m1.pem"
without_key "$work/m1/admin" >"$out/admin.pem"
without_key "$work/anna" >"$out/anna.pem"
chmod 644 "$out"/*
