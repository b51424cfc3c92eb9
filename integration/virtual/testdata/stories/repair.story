# The only node of a pool loses its power. A node of another pool stands in, while a client writes
# and the leader is killed.
cluster imap webdav seed=1 round-trip=200 writes=yes
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
host mail-3 region=b zone=b1
1s power-off mail-1 for=50s
35s kill-member leader for=10s
expect event assignment.stand_in * imap until=20s
expect always working imap 1 from=22s until=50s
expect event assignment.returned * imap from=51s
-- t1 --
name: t1
pools:
  - {name: read, services: [imap], nodes: [mail-1], count: 1}
  - {name: web, services: [webdav], all: true}
services: [{name: imap, drain_timeout: 5s}]
policy: {return_after: 5s}
dns: {zone: cluster.test, ttl: 2s}
