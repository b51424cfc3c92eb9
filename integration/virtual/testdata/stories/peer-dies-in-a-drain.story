# The only other node dies during drain_delay. The drain is taken back, and goes on after its return.
cluster imap seed=1
host mail-1 region=a zone=a1 store=a
host mail-2 region=a zone=a1 store=a
1s drain mail-1 for=2m
3s power-off mail-2 for=40s
expect event assignment.undrain mail-1 imap until=15s
expect always host mail-1 imap works from=17s until=43s
expect event assignment.drain mail-1 imap from=43s
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, floor: 1, drain_timeout: 5s}]
policy: {drain_delay: 15s, repair: "off"}
dns: {zone: cluster.test, ttl: 2s}
