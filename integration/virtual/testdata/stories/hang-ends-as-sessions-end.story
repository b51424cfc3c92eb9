# A hang ends just before the agent would end the sessions.
cluster imap smtp-inbound round-trip=100 seed=1798334668464
host mail-1 region=a store=a zone=a2
host mail-2 region=b store=a zone=b2
host mail-3 region=b store=a zone=b2
host mail-4 region=b store=a zone=b1
host mail-5 region=b store=a zone=b2
host mail-6 region=b store=a zone=b1
host mail-7 region=a store=a zone=a2
9s hang mail-2 mail-3 for=18s service=imap
24s maintain mail-1 mail-3 mail-7 bake=8s deadline=35s how=command max=1 takes=10s
25s cordon mail-6 for=43s
30s maintain mail-4 mail-5 bake=2s deadline=26s how=reboot max=1 takes=14s
34s fail-work for=30s how=exit
35s fail-work for=26s how=power-off
37s hang mail-5 mail-7 for=28s service=smtp-inbound
37s cordon mail-3 for=17s
42s hang mail-6 for=46s service=smtp-inbound
53s maintain mail-2 bake=1s deadline=36s how=restart max=1 takes=14s
58s maintain mail-3 mail-7 bake=4s deadline=23s how=restart max=1 takes=15s
1m5s fail-work for=40s how=exit
1m8s fail-work for=39s how=power-off
1m10s cordon mail-2 mail-6 for=49s
expect host mail-2 imap refused until=28s
expect always host mail-2 imap works from=35s
expect never cut mail-2
expect never cut mail-3
-- t1 --
name: t1
pools:
  - name: all
    services: [imap]
    count: 3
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
