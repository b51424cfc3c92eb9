# Two of three nodes lose their store. They stay open, but each path with weights prefers the third.
cluster imap seed=1 round-trip=200
host mail-1 region=a zone=z1
host mail-2 region=a zone=z2
host mail-3 region=a zone=z3
1s lose-store mail-1 mail-2 for=40s
expect always clients mail-1 imap nginx from=10s until=40s
expect always clients mail-3 imap nginx
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
dns: {zone: cluster.test, ttl: 2s}
