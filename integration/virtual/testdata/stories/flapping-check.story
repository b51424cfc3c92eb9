# The store of one node fails again and again. It gets clients only while it works, and status says that it flaps.
cluster imap seed=1
host mail-1 region=a zone=z1
host mail-2 region=a zone=z2
host mail-3 region=a zone=z3
1s flap-store mail-1 for=44s
expect host mail-1 imap works from=7s until=14s
expect host mail-1 imap refused from=25s until=32s
expect reason AGENT_WARNS mail-1 from=25s until=32s
expect always host mail-1 imap works from=50s
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, drain_timeout: 5s}]
dns: {zone: cluster.test, ttl: 2s}
