# A second host freezes just before the first must be fenced. It does not answer the new table, so it gets no order that
# Roster would have to wait for.
cluster imap patient=yes round-trip=200 seed=2 users=fence
host mail-1 region=a store=a zone=a1
host mail-2 region=a store=a zone=a2
host mail-3 region=a store=a zone=a3
6s freeze-host mail-1 for=1m14s
13s freeze-host mail-2 for=2m1s
expect fence mail-1
expect fence mail-2
expect never logins fail from=50s until=70s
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
