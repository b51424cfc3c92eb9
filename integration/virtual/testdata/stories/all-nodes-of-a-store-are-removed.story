# The operator removes all nodes. A host with another store joins after the first new one, and gets no clients.
cluster imap webdav round-trip=200 seed=1798334675183
host mail-1 region=b store=a zone=b2
host mail-2 region=a store=a zone=a1
host mail-3 late=yes region=b store=a zone=b2
14s lose-store mail-1 for=42s
21s remove mail-2 for=41s how=force
32s remove mail-1 for=12s how=force
34s claim mail-2 for=53s how=figure
42s canary t2
44s jump-clock m1 by=40s for=37s
47s join mail-3 for=44s how=other-store
48s lose-store mail-1 mail-2 for=19s
49s remove mail-1 for=54s how=drained
expect always working imap 0 from=34s until=43s
expect reason NODE_HAS_OTHER_STORE
expect never clients mail-3
expect clients mail-2 imap from=68s
-- t1 --
name: t1
pools:
  - name: all
    services: [imap, webdav]
    count: 2
services:
  - name: imap
    floor: 1
    drain_timeout: 6s
  - name: webdav
    drain_timeout: 10s
policy:
  max_moving: 50%
  down_after: 10s
  replace_after: 39s
  return_after: 5s
  safe_mode_max: 1m
  drain_delay: 5s
dns:
  zone: cluster.test
  ttl: 2s
-- t2 --
name: t2
pools:
  - name: all
    services: [imap, webdav]
    all: true
services:
  - name: imap
    drain_timeout: 8s
  - name: webdav
    floor: 1
    drain_timeout: 5s
policy:
  max_moving: 25%
  down_after: 10s
  replace_after: 30s
  return_after: 5s
  safe_mode_max: 1m
  rollout:
    canary: 1
    bake: 52s
    on_fail: revert
  drain_delay: 5s
dns:
  zone: cluster.test
  ttl: 2s
