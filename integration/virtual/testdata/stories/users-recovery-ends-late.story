# A recovery that waits for a removed host is not OK, and its end leaves the owners as they are.
# The recovery waits only if the members are lost during a move of users. Not every seed does that.
cluster imap webdav housekeeping round-trip=200 seed=2 users=fence
host mail-1 region=b store=a zone=b2
host mail-2 region=c store=a zone=c2
host mail-3 region=b store=a zone=b1
host mail-4 region=a store=a zone=a2
host mail-5 region=c store=a zone=c2
host mail-6 region=a store=a zone=a1
host mail-7 region=a store=a zone=a1
host mail-8 late=yes region=a store=a zone=a1
host mail-9 late=yes region=a store=a zone=a1
10s confirm-off mail-6 for=52s
14s join mail-9 for=14s how=other-store
15s restore after=26s
21s approve for=22s
30s apply t2
38s join mail-8 for=30s how=half-built
50s approve for=14s
50s freeze-host mail-4 for=51s
1m6s confirm-off mail-6 for=17s
expect always reason OWNERS_UNKNOWN mail-8 from=78s until=115s
expect never status ok from=55s until=115s
expect event fence.confirmed mail-8
expect always users mail-2
-- t1 --
name: t1
pools:
  - name: all
    services: [imap, webdav]
    all: true
    users: by-name
  - name: chores
    services: [housekeeping]
    count: 1
    shared: true
services:
  - name: imap
    drain_timeout: 10s
  - name: webdav
    floor: 2
    drain_timeout: 14s
  - name: housekeeping
    drain_timeout: 5s
policy:
  max_moving: 25%
  down_after: 10s
  replace_after: 41s
  return_after: 5s
  safe_mode_max: 1m
  repair: approve
  rebalance: auto
  drain_delay: 6s
dns:
  zone: cluster.test
  ttl: 2s
  records:
    - name: _acme-challenge.imap
      type: CNAME
      value: t1.acme.test.
-- t2 --
name: t2
pools:
  - name: all
    services: [imap]
    count: 1
  - name: chores
    services: [housekeeping]
    count: 1
    shared: true
services:
  - name: imap
    floor: 1
    drain_timeout: 11s
  - name: housekeeping
    drain_timeout: 5s
policy:
  max_moving: 25%
  down_after: 10s
  replace_after: 22s
  return_after: 5s
  safe_mode_max: 1m
  repair: approve
  rebalance: auto
  drain_delay: 6s
dns:
  zone: cluster.test
  ttl: 2s
  records:
    - name: _acme-challenge.imap
      type: CNAME
      value: t2.acme.test.
