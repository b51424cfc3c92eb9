# All members are away while a store fails. That time is unknown, and the incident from before goes on.
cluster imap seed=1 round-trip=200
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
host mail-3 region=b zone=b1
1s power-off mail-3 for=3m
1m kill-member m1 m2 m3 for=1m
1m10s lose-store mail-1 mail-2 for=20s
expect incidents 2
expect incident fault NODE_DOWN * mail-3
expect incident unknown
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
