# The leader's clock jumps ahead just after a command. A host that died with that command is not back.
cluster imap smtp-inbound housekeeping round-trip=100 seed=1798439023385
host mail-1 region=b store=a zone=b2
host mail-2 region=a store=a zone=a2
host mail-3 region=c store=a zone=c1
host mail-4 region=c store=a zone=c2
host mail-5 region=a store=a zone=a1
33s maintain mail-4 bake=8s deadline=21s how=reboot-some max=3 takes=14s
47s fail-work for=43s how=power-off
1m2s jump-clock leader by=40s for=20s
expect event node.down mail-4 until=85s
expect reason NODE_NOT_BACK mail-4
expect never event maintenance.node_done
-- t1 --
name: t1
pools:
  - name: all
    services: [imap, smtp-inbound]
    all: true
  - name: chores
    services: [housekeeping]
    count: 1
    shared: true
services:
  - name: imap
    drain_timeout: 5s
  - name: smtp-inbound
    floor: 3
    drain_timeout: 12s
  - name: housekeeping
    drain_timeout: 5s
policy:
  max_moving: 25%
  down_after: 10s
  replace_after: 59s
  return_after: 5s
  safe_mode_max: 1m
  drain_delay: 5s
dns:
  zone: cluster.test
  ttl: 2s
