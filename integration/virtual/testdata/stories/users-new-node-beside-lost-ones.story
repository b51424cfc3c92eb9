# All nodes are lost, and a new one registers. It stands in only once its Dovecot keeps to its groups.
cluster imap smtp-inbound housekeeping round-trip=200 seed=1798506132414 users=manual
host mail-1 region=a store=a zone=a1
host mail-2 region=a store=a zone=a1
host mail-3 region=b store=a zone=b1
host mail-4 region=b store=a zone=b2
14s remove mail-4 for=19s how=drained
30s fail-fence mail-3 mail-4 for=34s how=late
36s fail-fence mail-1 mail-2 for=59s how=late
39s remove mail-4 for=52s how=force
1m3s fail-fence mail-1 for=34s how=exit
1m9s fail-fence mail-3 for=53s how=late
1m11s fail-fence mail-2 for=31s how=late
expect always working imap 0 from=75s until=90s
expect event node.registered mail-4 from=90s until=96s
expect clients mail-4 imap from=91s until=102s
expect never logins loop
-- t1 --
name: t1
pools:
  - name: all
    services: [imap]
    all: true
    users: by-name
  - name: chores
    services: [housekeeping]
    count: 1
    shared: true
services:
  - name: imap
    floor: 1
    drain_timeout: 10s
  - name: housekeeping
    drain_timeout: 5s
policy:
  max_moving: 25%
  down_after: 10s
  replace_after: 37s
  return_after: 5s
  safe_mode_max: 1m
  drain_delay: 8s
