# The leader's host freezes, and the election is slow. The incident begins when the other members last heard that
# host, and no time of it stays unknown.
cluster imap smtp-inbound housekeeping round-trip=200 seed=3 users=fence
host mail-1 member=m3 region=c store=a zone=c2
host mail-2 member=m2 region=a store=a zone=a1
host mail-3 member=m1 region=c store=a zone=c1
host mail-4 region=c store=a zone=c1
host mail-5 region=b store=a zone=b1
host mail-6 region=c store=a zone=c2
9s edit-config mail-4 for=28s
15s fail-fence mail-3 for=55s how=late
25s maintain mail-3 bake=8s deadline=37s how=command max=2 queue=wait takes=12s
expect event node.down mail-3
expect incident fault NODE_DOWN USERS_OFFLINE mail-3
expect never period EFFECT_UNKNOWN
-- t1 --
name: t1
pools:
  - name: all
    services: [imap, smtp-inbound]
    all: true
    users: by-name
  - name: chores
    services: [housekeeping]
    count: 1
    shared: true
services:
  - name: imap
    floors:
      - min: 1
        per: region
    drain_timeout: 13s
  - name: smtp-inbound
    drain_timeout: 10s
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
  records:
    - name: _acme-challenge.imap
      type: CNAME
      value: t1.acme.test.
