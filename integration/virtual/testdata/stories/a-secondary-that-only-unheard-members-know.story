# The restored member has no --dns-notify, and has never heard a member that has it.
cluster imap webdav round-trip=100 seed=1798532378193
host mail-1 member=m1 region=a store=a zone=a2
host mail-2 member=m2 region=a store=a zone=a2
15s fail-check mail-1 mail-2 for=1m0s
22s restore after=29s
31s hold-secondary for=56s
41s cut-member leader for=37s
50s fail-check mail-1 mail-2 for=50s
expect reason MEMBER_SILENT from=60s until=78s
expect reason DNS_SECONDARY_UNKNOWN from=55s until=87s
-- t1 --
name: t1
pools:
  - name: all
    services: [imap]
    count: 1
services:
  - name: imap
    drain_timeout: 6s
policy:
  max_moving: 100%
  down_after: 10s
  replace_after: 29s
  return_after: 5s
  safe_mode_max: 1m
  drain_delay: 6s
dns:
  zone: cluster.test
  ttl: 2s
  records:
    - name: _acme-challenge.imap
      type: CNAME
      value: t1.acme.test.
