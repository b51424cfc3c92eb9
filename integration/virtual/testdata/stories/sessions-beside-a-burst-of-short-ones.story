# The first figure of the emptier node has a burst of short sessions, which hides the clients of the trial.
cluster imap exchange combined=yes latency=40ms round-trip=100 seed=49 sessions=100 via=nginx
host mail-1 empty=yes region=c store=a zone=c2
host mail-2 region=b store=a zone=b2
host mail-3 region=a store=a zone=a2
host mail-4 region=c store=a zone=c1
host mail-5 region=a store=a zone=a2
host mail-6 region=b store=a zone=b1
1m16s switch-off mail-1 mail-4 for=48s
1m27s ignore-stop mail-6 for=24s service=imap
1m33s cut-link mail-1 for=14s member=m1
1m34s ignore-stop mail-6 for=26s service=imap
expect never reason SESSIONS_STOPPED
-- t1 --
name: t1
pools:
  - name: read
    services: [imap]
    scale:
      metric: logins
      target: 100
      min: 2
      max: 5
      shrink_after: 25s
  - name: rest
    services: [exchange]
    all: true
services:
  - name: imap
    floor: 1
    drain_timeout: 14s
    drain_idle: 14s
    rebalance_sessions: true
  - name: exchange
    floor: 1
    drain_timeout: 8s
policy:
  max_moving: 50%
  down_after: 10s
  replace_after: 45s
  return_after: 5s
  safe_mode_max: 1m
  drain_delay: 4s
dns:
  zone: cluster.test
  ttl: 2s
  records:
    - name: _acme-challenge.imap
      type: CNAME
      value: t1.acme.test.
