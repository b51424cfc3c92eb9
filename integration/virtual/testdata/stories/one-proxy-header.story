# The first node needs a PROXY header, and its daemon dies. nginx keeps the other nodes.
cluster imap seed=1 round-trip=200
host mail-1 region=a zone=z1
host mail-2 region=a zone=z2
host mail-3 region=a zone=z3
1s claim mail-1 how=proxy for=45s
5s break-starts mail-1 service=imap how=crash-and-exit for=35s
expect always reason ODD_PROXY mail-1 from=10s until=40s
expect always host mail-1 imap dead from=10s until=38s
expect always clients mail-2 imap nginx
expect always clients mail-3 imap nginx
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, drain_timeout: 5s}]
dns: {zone: cluster.test, ttl: 2s}
