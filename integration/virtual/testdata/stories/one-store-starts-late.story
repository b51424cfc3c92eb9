# Pool b keeps its name while pool a has never served imap, also while a node of pool a is drained.
cluster imap smtp-inbound round-trip=100 seed=1798640990692 users=manual
host mail-1 region=b store=a zone=b2
host mail-2 region=b store=b zone=b1
host mail-3 region=a store=a zone=a2
host mail-4 region=a store=b zone=a1
41s switch-off mail-3 for=110s
1m11s switch-off mail-2 for=46s
expect never host mail-1 imap works until=150s
expect never host mail-3 imap works until=150s
expect always clients mail-2 imap haproxy from=145s
expect clients mail-1 imap from=150s
-- t1 --
name: t1
pools:
  - name: a
    services: [imap, smtp-inbound]
    count: 1
    where: {store: a}
    users: by-name
  - name: b
    services: [imap, smtp-inbound]
    count: 2
    where: {store: b}
    users: by-name
services:
  - name: imap
    drain_timeout: 11s
  - name: smtp-inbound
    floor: 3
    drain_timeout: 5s
policy:
  max_moving: 25%
  down_after: 10s
  replace_after: 28s
  return_after: 5s
  safe_mode_max: 1m
  repair: auto
  rebalance: approve
  drain_delay: 5s
