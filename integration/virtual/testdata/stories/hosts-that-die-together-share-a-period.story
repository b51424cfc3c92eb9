# Two hosts die together. Their last heartbeats differ, but their effects begin in one period. A third host later
# leaves imap without a node too, and that has its own period.
cluster imap webdav latency=20ms round-trip=200 seed=1 users=fence
host mail-1 region=c store=a zone=c1
host mail-2 region=a store=a zone=a2
host mail-3 region=b store=a zone=b1
32s fail-fence mail-1 mail-2 for=1m0s how=killed
43s fail-fence mail-3 for=37s how=killed
44s hang-store mail-2 mail-3 for=24s
45s hang mail-3 for=55s service=webdav
expect event node.down mail-1
expect period EFFECT_UNSERVED webdav
expect period EFFECT_UNSERVED imap,webdav
expect incidents 1
-- t1 --
name: t1
pools:
  - name: read
    services: [imap]
    count: 2
    users: by-name
  - name: rest
    services: [webdav]
    all: true
services:
  - name: imap
    floors:
      - min: 1
        where: {zone: b1}
    drain_timeout: 7s
  - name: webdav
    floor: 1
    drain_timeout: 7s
policy:
  max_moving: 25%
  down_after: 10s
  replace_after: 40s
  return_after: 5s
  safe_mode_max: 1m
  repair: approve
  rebalance: approve
  drain_delay: 5s
dns:
  zone: cluster.test
  ttl: 2s
  records:
    - name: _acme-challenge.imap
      type: CNAME
      value: t1.acme.test.
