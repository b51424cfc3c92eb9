# The check fails on each node for minutes, also on the spare, although users can work. No client fails.
cluster imap seed=1 round-trip=200 load=240 patient=yes
host mail-1 region=a zone=z1
host mail-2 region=a zone=z2
host mail-3 region=a zone=z3
host mail-4 region=a zone=z4
1s fail-check mail-1 mail-2 mail-3 mail-4 for=150s
expect always reason SERVICE_CHECK_FAILS from=8s until=150s
expect never working imap 0
expect never failures from=8s until=150s
expect never ended
-- t1 --
name: t1
pools: [{name: read, services: [imap], count: 3}]
policy: {safe_mode_max: 1m, replace_after: 90s, return_after: 5s}
dns: {zone: cluster.test, ttl: 2s}
