# Hangs end at many moments around the one at which the agents end the sessions. So some end just before it.
cluster imap patient=yes round-trip=100 seed=2
host mail-1 store=a
host mail-2 store=a
host mail-3 store=a
host mail-4 store=a
host mail-5 store=a
host mail-6 store=a
host mail-7 store=a
9s hang mail-1 for=9.8s service=imap
9s hang mail-2 for=10s service=imap
9s hang mail-3 for=10.2s service=imap
59s hang mail-4 for=10.4s service=imap
59s hang mail-5 for=10.6s service=imap
59s hang mail-6 for=10.8s service=imap
109s hang mail-1 for=11s service=imap
109s hang mail-2 for=11.2s service=imap
109s hang mail-3 for=11.4s service=imap
159s hang mail-4 for=11.6s service=imap
159s hang mail-5 for=11.8s service=imap
159s hang mail-6 for=12s service=imap
209s hang mail-1 for=12.2s service=imap
209s hang mail-2 for=12.4s service=imap
209s hang mail-3 for=12.6s service=imap
259s hang mail-4 for=12.8s service=imap
259s hang mail-5 for=13s service=imap
259s hang mail-6 for=13.2s service=imap
expect host mail-1 imap refused until=20s
expect always working imap 7 from=43s until=58s
-- t1 --
name: t1
pools:
  - name: all
    services: [imap]
    all: true
services:
  - name: imap
    drain_timeout: 10s
policy:
  max_moving: 100%
  down_after: 10s
  replace_after: 31s
  return_after: 5s
  safe_mode_max: 1m
  drain_delay: 5s
dns:
  zone: cluster.test
  ttl: 2s
