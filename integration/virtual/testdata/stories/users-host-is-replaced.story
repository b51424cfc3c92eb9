# A new host gets the assignments of the one that it replaces, before it has a table of users.
cluster imap smtp-inbound round-trip=100 seed=1798533619538 users=fence
host mail-1 region=c store=a zone=c1
host mail-2 region=b store=b zone=b2
host mail-3 region=b store=a zone=b2
host mail-4 region=a store=b zone=a2
host mail-5 region=a store=a zone=a2
38s remove mail-5 for=11s how=replace
expect event node.replaced mail-5
expect clients mail-5 imap from=55s until=68s
expect never users mail-5 from=42s until=66s
expect users mail-5 from=66s
-- t1 --
name: t1
pools:
  - name: a
    services: [imap, smtp-inbound]
    all: true
    where: {store: a}
    users: by-name
  - name: b
    services: [imap, smtp-inbound]
    all: true
    where: {store: b}
    users: by-name
services:
  - name: imap
    drain_timeout: 11s
  - name: smtp-inbound
    drain_timeout: 12s
policy:
  max_moving: 25%
  down_after: 10s
  replace_after: 26s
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
