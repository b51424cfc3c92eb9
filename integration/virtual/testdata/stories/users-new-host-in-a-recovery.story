# A new host takes over a restored node while the owners are unknown. It must get no clients.
cluster imap jmap webdav smtp-inbound smtp-outbound round-trip=200 seed=1798532666862 users=fence
host mail-1 region=a store=a zone=a1
host mail-2 region=b store=a zone=b1
host mail-3 region=c store=a zone=c1
host mail-4 region=c store=a zone=c1
host mail-5 region=c store=a zone=c1
host mail-6 region=c store=a zone=c1
0s restore after=19s
0s restore after=39s
1s remove mail-1 for=31s how=drained
4s restore after=7s
17s restore after=17s
31s remove mail-3 for=15s how=force
34s break-starts mail-1 mail-2 mail-3 mail-4 mail-5 mail-6 for=17s how=crash-and-mute service=imap
38s apply t2
47s remove mail-5 for=12s how=force
1m10s remove mail-6 for=1m0s how=force
1m14s break-starts mail-6 for=46s how=crash-and-exit service=imap
1m16s apply t3
expect reason OWNERS_UNKNOWN mail-3 from=36s
expect event node.registered mail-3 from=45s until=60s
expect never clients mail-3 imap gate from=35s
-- t1 --
name: t1
pools:
  - name: mailbox
    services: [imap, jmap]
    count: 3
    users: by-name
  - name: files
    services: [webdav]
    count: 1
  - name: mail
    services: [smtp-inbound, smtp-outbound]
    count: 1
services:
  - name: imap
    floor: 2
    drain_timeout: 15s
  - name: jmap
    drain_timeout: 10s
  - name: webdav
    drain_timeout: 14s
  - name: smtp-inbound
    drain_timeout: 5s
  - name: smtp-outbound
    floor: 1
    drain_timeout: 15s
policy:
  max_moving: 25%
  down_after: 10s
  replace_after: 50s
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
-- t2 --
name: t2
pools:
  - name: mailbox
    services: [imap, jmap]
    count: 1
    users: by-name
  - name: files
    services: [webdav]
    count: 2
  - name: mail
    services: [smtp-inbound, smtp-outbound]
    count: 3
services:
  - name: imap
    floor: 1
    drain_timeout: 15s
  - name: jmap
    floor: 1
    drain_timeout: 5s
  - name: webdav
    floor: 1
    drain_timeout: 14s
  - name: smtp-inbound
    floor: 2
    drain_timeout: 8s
  - name: smtp-outbound
    drain_timeout: 5s
policy:
  max_moving: 25%
  down_after: 10s
  replace_after: 46s
  return_after: 5s
  safe_mode_max: 1m
  drain_delay: 5s
dns:
  zone: cluster.test
  ttl: 2s
  records:
    - name: _acme-challenge.imap
      type: CNAME
      value: t2.acme.test.
-- t3 --
name: t3
pools:
  - name: imap
    services: [imap]
    count: 1
  - name: jmap
    services: [jmap]
    count: 1
  - name: webdav
    services: [webdav]
    count: 2
  - name: mx
    services: [smtp-inbound]
    count: 1
  - name: relay
    services: [smtp-outbound]
    count: 1
services:
  - name: imap
    floor: 1
    drain_timeout: 14s
  - name: jmap
    floor: 1
    drain_timeout: 9s
  - name: webdav
    drain_timeout: 15s
  - name: smtp-inbound
    drain_timeout: 11s
  - name: smtp-outbound
    floor: 1
    drain_timeout: 14s
policy:
  max_moving: 25%
  down_after: 10s
  replace_after: 45s
  return_after: 5s
  safe_mode_max: 1m
  drain_delay: 5s
dns:
  zone: cluster.test
  ttl: 2s
  records:
    - name: _acme-challenge.imap
      type: CNAME
      value: t3.acme.test.
