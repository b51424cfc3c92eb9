# The store refuses, and later it hangs. These are two incidents. So are a sick node and the later loss of its host.
cluster imap seed=1 round-trip=200
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
host mail-3 region=b zone=b1
host mail-4 region=b zone=b2
1s lose-store mail-1 mail-2 mail-3 mail-4 for=30s
2m hang-store mail-1 mail-2 mail-3 mail-4 for=80s
5m lose-store mail-2 for=70s
6m power-off mail-2 for=1m
expect incidents 4
expect incident fault DAEMON_FAILS * mail-2
expect incident fault NODE_DOWN * mail-2
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
