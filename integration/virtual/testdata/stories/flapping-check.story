# The store of one node fails again and again. The node waits longer each time before it gets clients, also after
# its agent restarts.
cluster imap seed=1
host mail-1 region=a zone=z1
host mail-2 region=a zone=z2
host mail-3 region=a zone=z3
1s flap-store mail-1 for=44s
60s restart-agent mail-1
expect host mail-1 imap works from=7s until=14s
expect always host mail-1 imap refused from=32s until=75s
expect always host mail-1 imap works from=100s
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, drain_timeout: 5s}]
dns: {zone: cluster.test, ttl: 2s}
