# The host that runs a fence loses its power. That fence may still run, so no other host is asked before its time limit,
# and the users wait.
cluster imap idle-check=yes patient=yes round-trip=200 seed=1799530066138 users=fence
host mail-1 capacity=200 region=a store=a zone=a1
host mail-2 region=a store=b zone=a2
host mail-3 capacity=200 region=a store=a zone=a3
host mail-4 region=a store=b zone=a4
host mail-5 region=a store=a zone=a5
9s power-off mail-1 for=1m16s
24s power-off mail-3 for=1m15s
expect event fence.ordered mail-1
breaks clients/logins/silent
-- t1 --
name: t1
pools:
  - name: a
    services: [imap]
    count: 1
    where: {store: a}
    users: by-name
  - name: b
    services: [imap]
    count: 1
    where: {store: b}
    users: by-name
policy:
  safe_mode_max: 1m
dns:
  zone: cluster.test
  ttl: 2s
