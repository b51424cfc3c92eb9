# Two restores on a host whose clock is behind begin different histories.
cluster imap smtp-inbound round-trip=100 seed=1798421257195
host mail-1 region=c store=a zone=c1
host mail-2 region=b store=a zone=b1
host mail-3 region=a store=a zone=a1
host mail-4 region=b store=a zone=b1
host mail-5 region=a store=a zone=a2
1s jump-clock leader by=-10m for=56s
9s jump-clock m1 by=40s for=12s
16s lose-store mail-1 for=22s
16s restore after=38s
23s restore after=5s
27s switch-off mail-1 mail-3 mail-4 mail-5 for=24s
expect event node.confirmed mail-1 from=28s until=40s
expect event node.confirmed mail-1 from=54s until=66s
expect never event node.ahead
-- t1 --
name: t1
pools:
  - name: read
    services: [imap]
    scale:
      metric: logins
      target: 100
      min: 2
      max: 5
      shrink_after: 13s
  - name: rest
    services: [smtp-inbound]
    all: true
services:
  - name: imap
    drain_timeout: 14s
  - name: smtp-inbound
    drain_timeout: 7s
policy:
  max_moving: 50%
  down_after: 10s
  replace_after: 56s
  return_after: 5s
  safe_mode_max: 1m
  drain_delay: 6s
dns:
  zone: cluster.test
  ttl: 2s
