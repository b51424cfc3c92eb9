# The agent of a replacement restarts just after its service became ready. The old node still has the clients.
cluster imap webdav round-trip=200 seed=1798334675309
host mail-1 region=c store=a zone=c2
host mail-2 region=a store=a zone=a2
host mail-3 region=b store=a zone=b2
6s switch-off mail-1 mail-2 mail-3 for=16s
42s remove mail-1 for=40s how=drained
45s restart-agent mail-1
46s switch-off mail-2 mail-3 for=13s
50s restart-agent mail-1 mail-3
52s restart-agent mail-2
1m12s restart-agent mail-2
-- t1 --
name: t1
pools:
  - name: read
    services: [imap]
    count: 1
  - name: rest
    services: [webdav]
    all: true
services:
  - name: imap
    floor: 1
    drain_timeout: 10s
  - name: webdav
    floor: 1
    drain_timeout: 12s
policy:
  max_moving: 25%
  down_after: 10s
  replace_after: 46s
  return_after: 5s
  safe_mode_max: 1m
  drain_delay: 8s
dns:
  zone: cluster.test
  ttl: 2s
