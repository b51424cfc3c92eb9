# Three of seven nodes lose their store. They stay closed in safe mode.
cluster imap seed=1 round-trip=200
host mail-1 region=a zone=z1
host mail-2 region=a zone=z2
host mail-3 region=a zone=z3
host mail-4 region=a zone=z4
host mail-5 region=a zone=z5
host mail-6 region=a zone=z6
host mail-7 region=a zone=z7
1s lose-store mail-1 mail-2 mail-3 for=20s
expect always status safe-mode from=10s until=20s
expect always host mail-1 imap refused from=8s until=20s
expect never failures from=10s
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, drain_timeout: 5s}]
dns: {zone: cluster.test, ttl: 2s}
