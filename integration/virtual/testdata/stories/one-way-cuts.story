# A host hears no member, and then no member hears it. The same happens to the leader. No client fails.
cluster imap seed=1 round-trip=200 latency=5ms
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
host mail-3 region=b zone=b1
1s cut-host mail-1 how=in for=25s
35s cut-host mail-1 how=out for=25s
70s cut-member leader how=in for=20s
100s cut-member leader how=out for=20s
expect event node.down mail-1 until=26s
expect event node.down mail-1 from=35s until=60s
expect always leader from=82s until=99s
expect always leader from=112s
expect never failures
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, floor: 1, drain_timeout: 5s}]
dns: {zone: cluster.test, ttl: 2s}
