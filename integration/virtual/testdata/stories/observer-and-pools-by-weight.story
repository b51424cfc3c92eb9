# A host with another store only observes. It gets no slot, although a pool has the name that an import would give it.
cluster imap jmap webdav smtp-inbound smtp-outbound round-trip=200 seed=1798318515725
host mail-1 region=a store=a zone=a2
host mail-2 region=b store=a zone=b1
host mail-3 region=c store=a zone=c2
host mail-4 region=a store=a zone=a2
host mail-5 region=c store=a zone=c2
host mail-6 late=yes region=b store=a zone=b1
host mail-7 late=yes region=a store=a zone=a2
35s join mail-6 for=48s how=half-built
47s apply t2
1m10s join mail-7 for=54s how=other-store
expect clients mail-2 imap from=47s until=70s
expect always reason NODE_UNPLACED mail-7 from=82s until=120s
expect never event assignment.pool mail-7
expect never clients mail-7
-- t1 --
name: t1
pools:
  - name: imap
    services: [imap]
    count: 1
  - name: jmap
    services: [jmap]
    count: 1
  - name: webdav
    services: [webdav]
    count: 1
  - name: mx
    services: [smtp-inbound]
    count: 1
  - name: relay
    services: [smtp-outbound]
    count: 1
services:
  - name: imap
    drain_timeout: 13s
  - name: jmap
    drain_timeout: 12s
  - name: webdav
    floor: 1
    drain_timeout: 13s
  - name: smtp-inbound
    floor: 1
    drain_timeout: 8s
  - name: smtp-outbound
    floor: 1
    drain_timeout: 5s
policy:
  max_moving: 100%
  down_after: 10s
  replace_after: 31s
  return_after: 5s
  safe_mode_max: 1m
  repair: approve
  rebalance: auto
  drain_delay: 4s
dns:
  zone: cluster.test
  ttl: 2s
-- t2 --
name: t2
pools:
  - name: imap
    services: [imap]
    weight: 4
  - name: web
    services: [jmap, webdav]
    weight: 2
  - name: mail
    services: [smtp-inbound, smtp-outbound]
    weight: 4
services:
  - name: imap
    drain_timeout: 12s
  - name: jmap
    drain_timeout: 5s
  - name: webdav
    floor: 1
    drain_timeout: 9s
  - name: smtp-inbound
    floor: 1
    drain_timeout: 6s
  - name: smtp-outbound
    floor: 1
    drain_timeout: 12s
policy:
  max_moving: 100%
  down_after: 10s
  replace_after: 56s
  return_after: 5s
  safe_mode_max: 1m
  repair: approve
  rebalance: auto
  drain_delay: 4s
dns:
  zone: cluster.test
  ttl: 2s
