# All hosts are removed. The first new one starts Dovecot once it has its routes.
cluster imap smtp-inbound housekeeping round-trip=200 seed=1798558142603 users=fence
host mail-1 region=c store=a zone=c2
host mail-2 region=c store=a zone=c2
9s remove mail-1 for=44s how=drained
29s drain mail-1 mail-2 for=38s
44s cordon mail-1 mail-2 for=55s
45s drain mail-2 for=21s
47s remove mail-2 for=42s how=force
52s drain mail-1 mail-2 for=45s
1m3s drain mail-1 mail-2 for=42s
expect event node.removed mail-1 until=88s
expect always working imap 0 from=52s until=88s
expect clients mail-2 imap from=89s until=102s
expect users mail-2 from=89s until=105s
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
    drain_timeout: 15s
  - name: smtp-inbound
    floor: 1
    drain_timeout: 10s
  - name: housekeeping
    drain_timeout: 5s
policy:
  max_moving: 25%
  down_after: 10s
  replace_after: 37s
  return_after: 5s
  safe_mode_max: 1m
  drain_delay: 8s
dns:
  zone: cluster.test
  ttl: 2s
  records:
    - name: _acme-challenge.imap
      type: CNAME
      value: t1.acme.test.
