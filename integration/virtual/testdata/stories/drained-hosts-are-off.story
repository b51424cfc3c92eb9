# Three drained hosts are switched off. Safe mode does not begin.
cluster imap seed=1 round-trip=200
host mail-1 region=a zone=z1
host mail-2 region=a zone=z2
host mail-3 region=a zone=z3
host mail-4 region=a zone=z4
host mail-5 region=a zone=z5
1s switch-off mail-1 mail-2 mail-3 for=25s
expect event node.down mail-1
expect event node.down mail-2
expect event node.down mail-3
expect never event safe_mode.entered
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, drain_timeout: 5s}]
policy: {max_moving: 100%}
dns: {zone: cluster.test, ttl: 2s}
