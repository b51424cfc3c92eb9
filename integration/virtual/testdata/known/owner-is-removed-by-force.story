# An owner of users is removed with --force, and registers again. Its users stay offline until the operator says that
# the old host is off.
cluster imap smtp-inbound latency=20ms round-trip=200 seed=1799530066348 users=fence
host mail-1 region=c store=a zone=c2
host mail-2 region=c store=a zone=c1
host mail-3 region=c store=a zone=c1
host mail-4 region=c store=a zone=c2
host mail-5 region=c store=a zone=c2
8s remove mail-4 for=29s how=replace
19s defer-mail mail-1 mail-3 mail-4 for=46s how=greylist
33s maintain mail-1 mail-3 mail-4 bake=5s deadline=21s how=reboot max=1 queue=keep takes=13s
43s fail-work for=11s how=disconnect
44s remove mail-2 for=32s how=drained
50s remove mail-4 for=28s how=force
1m6s remove mail-1 for=21s how=force
expect cause OLD_USER_HOST
breaks clients/logins/closed
-- t1 --
name: t1
pools:
  - name: all
    services: [imap, smtp-inbound]
    count: 2
    users: by-name
services:
  - name: imap
    floor: 2
    drain_timeout: 8s
  - name: smtp-inbound
    floor: 1
    drain_timeout: 7s
policy:
  max_moving: 25%
  down_after: 10s
  replace_after: 22s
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
