# The agent of a sick node restarts. The node gets no clients, also before its first check has ended.
cluster imap seed=1 round-trip=200
host mail-1 region=a zone=z1
host mail-2 region=a zone=z2
host mail-3 region=a zone=z3
1s hang-store mail-1 for=1m15s
50s restart-agent mail-1
expect always reason SERVICE_CHECK_FAILS mail-1 from=38s until=74s
expect never clients mail-1 from=38s until=75s
expect always host mail-1 imap works from=88s
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, drain_timeout: 5s}]
dns: {zone: cluster.test, ttl: 2s}
