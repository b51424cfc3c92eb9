# A service starts on a host whose store hangs. It is not ready and gets no clients, so the other node keeps serving.
cluster imap seed=1 round-trip=200
host mail-1 region=a zone=z1
host mail-2 region=a zone=z2
1s drain mail-1 for=35s
15s hang-store mail-1 for=45s
45s drain mail-2 for=10s
expect always host mail-1 imap refused from=44s until=58s
expect never clients mail-1 from=12s until=59s
expect reason DRAINS_PENDING mail-2
expect always clients mail-2 imap list
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, drain_timeout: 5s}]
dns: {zone: cluster.test, ttl: 2s}
