# The snapshot has imap draining on mail-3. It serves again by the restore, and must count for its pool.
cluster imap smtp-inbound round-trip=200 seed=1798447621474
host mail-1 region=b store=a zone=b1
host mail-2 region=a store=a zone=a2
host mail-3 region=a store=a zone=a1
host mail-4 region=c store=a zone=c1
host mail-5 region=c store=a zone=c2
host mail-6 region=a store=a zone=a2
host mail-7 region=c store=a zone=c1
0s move-queue mail-1 after=4s how=finish
11s restore after=34s
16s load for=80s total=400
expect event assignment.drain mail-3 imap until=11s
expect event assignment.undrain mail-3 imap from=45s
expect always host mail-3 imap works from=35s until=90s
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
      shrink_after: 18s
  - name: rest
    services: [smtp-inbound]
    all: true
services:
  - name: imap
    floor: 2
    drain_timeout: 11s
  - name: smtp-inbound
    floor: 1
    drain_timeout: 15s
policy:
  max_moving: 25%
  down_after: 10s
  replace_after: 44s
  return_after: 5s
  safe_mode_max: 1m
  drain_delay: 5s
dns:
  zone: cluster.test
  ttl: 2s
