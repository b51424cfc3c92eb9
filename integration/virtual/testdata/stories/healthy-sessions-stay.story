# A store returns just after down_after. Its node checks again, and ends no session.
cluster imap seed=1 round-trip=200
host mail-1 region=a zone=z1
host mail-2 region=a zone=z2
20s lose-store mail-1 for=12200ms
60s lose-store mail-2 for=13200ms
100s lose-store mail-1 for=12700ms
140s lose-store mail-2 for=13700ms
expect always host mail-1 imap refused from=26s until=31s
expect always host mail-2 imap refused from=66s until=72s
expect never cut
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, drain_timeout: 5s}]
dns: {zone: cluster.test, ttl: 2s}
