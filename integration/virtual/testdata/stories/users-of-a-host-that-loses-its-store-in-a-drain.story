# A node loses its store while it drains and still has users.
cluster imap smtp-outbound round-trip=200 seed=1798604039368 users=fence
host mail-1 region=b store=a zone=b1
host mail-2 region=a store=a zone=a1
host mail-3 region=c store=a zone=c1
47s switch-off mail-2 for=55s
1m8s lose-store mail-2 for=50s
expect event assignment.drain mail-2 imap until=68s
expect reason USERS_OFFLINE from=68s
expect never users mail-2 from=92s
expect never logins fail from=85s
-- t1 --
name: t1
pools:
  - name: all
    services: [imap]
    count: 2
    users: by-name
services:
  - name: imap
    floor: 1
    drain_timeout: 14s
policy:
  max_moving: 50%
  down_after: 10s
  replace_after: 48s
  return_after: 5s
  safe_mode_max: 1m
  drain_delay: 5s
dns:
  zone: cluster.test
  ttl: 2s
