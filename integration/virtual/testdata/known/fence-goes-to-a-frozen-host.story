# The host that must run a fence has just frozen. It may still run it, so Roster waits for the fence's time limit
# before it asks another agent.
breaks clients/logins/silent/beside-a-second-loss
cluster imap patient=yes round-trip=200 seed=2 users=fence
host mail-1 region=a store=a zone=a1
host mail-2 region=a store=a zone=a2
host mail-3 region=a store=a zone=a3
6s freeze-host mail-1 for=1m14s
13s freeze-host mail-2 for=2m1s
expect event node.down mail-2
-- t1 --
name: t1
pools:
  - name: a
    services: [imap]
    count: 3
    where: {store: a}
    users: by-name
policy:
  safe_mode_max: 1m
dns:
  zone: cluster.test
  ttl: 2s
