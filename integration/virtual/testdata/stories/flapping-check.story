# The store of one node fails again and again. Status says that it flaps, and its gate stays closed until it is calm.
cluster imap seed=1
host mail-1 region=a zone=z1
host mail-2 region=a zone=z2
host mail-3 region=a zone=z3
1s flap-store mail-1 for=44s
1s wait for=120s
expect host mail-1 imap works from=7s until=14s
expect host mail-1 imap refused from=25s until=32s
expect reason AGENT_WARNS mail-1 from=25s until=32s
expect always host mail-1 imap refused from=30s until=90s
expect always host mail-1 imap works from=115s
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, drain_timeout: 5s}]
dns: {zone: cluster.test, ttl: 2s}
