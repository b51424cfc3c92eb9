#!/bin/bash
# Makes what all hosts share: the mail store, and a certificate with its two authorities.
set -eu -o pipefail
cd "$SHARED"
mkdir store far
mount -t tmpfs -o mode=755,size=256m store store
awk -F @ '{ print "store/" $2 "/" $1 "/Maildir" }' accounts.txt | xargs mkdir -p
mkdir -p store/example.test/full/Maildir/{cur,new,tmp}
echo "Subject: more than the quota" >store/example.test/full/Maildir/new/1
chown -R 5000:5000 store
chown nobody far

issue() { # issue NAME COMMON-NAME OPTION…
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout "$1.key" -out "$1.pem" -subj "/CN=$2" "${@:3}"
}
issue root root -days 900
issue intermediate intermediate -days 800 -CA root.pem -CAkey root.key
issue leaf mail.example.test -days 90 -CA intermediate.pem -CAkey intermediate.key \
  -addext basicConstraints=CA:FALSE -addext 'subjectAltName=DNS:*.example.test'
cat leaf.pem intermediate.pem >chain.pem
openssl x509 -in leaf.pem -x509toreq -key leaf.key -copy_extensions copy -ext subjectAltName |
  openssl x509 -req -days -1 -copy_extensions copy -CA intermediate.pem -CAkey intermediate.key |
  cat - intermediate.pem >expired.pem
