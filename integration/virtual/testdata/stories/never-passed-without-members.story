# A host without its store joins while no member answers. Its agent gives balancers the lowest weight.
cluster imap smtp-outbound combined=yes round-trip=200 seed=1798888636529
host mail-1 member=m1 region=a store=a zone=a2
host mail-2 member=m3 region=c store=a zone=c1
host mail-3 region=a store=a zone=a1
host mail-4 region=c store=a zone=c1
host mail-5 region=a store=a zone=a1
host mail-6 member=m2 region=b store=a zone=b1
host mail-7 late=yes region=b store=a zone=b1
12s cut-host mail-2 mail-6 for=42s how=out
14s fail-sender mail-1 mail-3 mail-5 mail-6 for=53s how=ptr-and-dns
14s cut-host mail-1 mail-2 mail-4 for=46s how=both
14s freeze-host mail-3 for=34s
27s power-off mail-3 mail-5 mail-6 for=22s
36s freeze-host mail-6 for=40s
37s cut-host mail-1 mail-3 mail-4 for=28s how=both
39s freeze-host mail-2 for=55s
40s join mail-7 for=25s how=half-built
expect host mail-7 imap sick from=50s
-- t1 --
name: t1
pools:
  - name: all
    services: [imap, smtp-outbound]
    count: 2
services:
  - name: imap
    floor: 2
    floors:
      - min: 1
        where: {region: a}
    drain_timeout: 5s
  - name: smtp-outbound
    floor: 2
    drain_timeout: 15s
    domains: [example.org]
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
  records:
    - name: _acme-challenge.imap
      type: CNAME
      value: t1.acme.test.
