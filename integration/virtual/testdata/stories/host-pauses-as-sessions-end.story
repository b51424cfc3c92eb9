# Hosts are paused during the last probe before they end sessions. Their hang has ended when they run again.
cluster imap patient=yes seed=1
host mail-1 store=a
host mail-2 store=a
host mail-3 store=a
host mail-4 store=a
host mail-5 store=a
host mail-6 store=a
host mail-7 store=a
9s hang mail-1 mail-2 mail-3 for=15.5s service=imap
19.5s freeze-host mail-1 for=7s
20s freeze-host mail-2 for=7s
20.5s freeze-host mail-3 for=7s
59s hang mail-4 mail-5 mail-6 for=15.5s service=imap
69.5s freeze-host mail-4 for=7s
70s freeze-host mail-5 for=7s
70.5s freeze-host mail-6 for=7s
109s hang mail-1 mail-2 mail-3 for=15.5s service=imap
119.5s freeze-host mail-1 for=7s
120s freeze-host mail-2 for=7s
120.5s freeze-host mail-3 for=7s
159s hang mail-4 mail-5 mail-6 for=15.5s service=imap
169.5s freeze-host mail-4 for=7s
170s freeze-host mail-5 for=7s
170.5s freeze-host mail-6 for=7s
209s hang mail-1 mail-2 mail-3 for=15.5s service=imap
219.5s freeze-host mail-1 for=7s
220s freeze-host mail-2 for=7s
220.5s freeze-host mail-3 for=7s
259s hang mail-4 mail-5 mail-6 for=15.5s service=imap
269.5s freeze-host mail-4 for=7s
270s freeze-host mail-5 for=7s
270.5s freeze-host mail-6 for=7s
expect host mail-1 imap refused until=27s
expect host mail-4 imap refused from=59s until=77s
expect always working imap 7 from=43s until=58s
expect never cut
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
