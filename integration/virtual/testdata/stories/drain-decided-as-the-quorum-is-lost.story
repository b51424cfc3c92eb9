# The quorum is lost just before a drain is decided. That drain must not commit when the quorum returns.
cluster imap webdav patient=yes round-trip=100 seed=1798792661251 users=manual
host mail-1 member=m2 region=a store=a zone=a2
host mail-2 member=m3 region=b store=b zone=b2
host mail-3 region=a store=a zone=a2
host mail-4 member=m1 region=a store=b zone=a2
host mail-5 region=c store=a zone=c1
4s power-off mail-1 for=1m0s
27s power-off mail-3 for=53s
32s maintain mail-4 bake=5s deadline=23s how=restart max=1 takes=14s
36.3s power-off mail-2 mail-5 for=24s
expect reason NODE_DRAINING mail-4 from=31s until=40s
expect never leader from=43s until=60s
expect never event assignment.drain mail-4 until=63s
-- t1 --
name: t1
pools:
  - name: a
    services: [imap]
    count: 1
    where: {store: a}
  - name: b
    services: [imap]
    all: true
    where: {store: b}
services:
  - name: imap
    floor: 1
    drain_timeout: 15s
policy:
  max_moving: 100%
  down_after: 10s
  replace_after: 30s
  return_after: 5s
  safe_mode_max: 1m
  drain_delay: 5s
dns:
  zone: cluster.test
  ttl: 2s
  records:
    - name: _acme-challenge.imap
      type: CNAME
      value: t1.acme.test.
