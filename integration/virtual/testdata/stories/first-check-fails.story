# Three new hosts cannot reach their store, and the members are far away. Their gates close once
# the members have compared the failed checks with those of the peers.
cluster imap seed=1 latency=100ms round-trip=400
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
host mail-3 region=b zone=b1
host mail-4 region=b zone=b2 late=yes
host mail-5 region=b zone=b2 late=yes
host mail-6 region=b zone=b2 late=yes
1s lose-store mail-4 mail-5 mail-6 for=50s
2s join mail-4 mail-5 mail-6
expect reason SERVICE_CHECK_FAILS mail-4
expect never failures imap gate from=15s
expect never failures imap list
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, floor: 1, drain_timeout: 5s}]
