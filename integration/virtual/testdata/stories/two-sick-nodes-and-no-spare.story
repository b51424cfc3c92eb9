# Both nodes of a pool lose their store. One stand-in meets the floor, but the sick nodes would keep their clients
# beside it. So a second node of the other pool stands in.
cluster imap smtp-inbound patient=yes round-trip=200 seed=1
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
host mail-3 region=a zone=a3
host mail-4 region=a zone=a4
host mail-5 region=a zone=a5
2s lose-store mail-1 mail-2 for=90s
expect never failures imap dns from=35s until=90s
-- t1 --
name: t1
pools:
  - {name: read, services: [imap], count: 2}
  - {name: rest, services: [smtp-inbound], all: true}
dns: {zone: cluster.test, ttl: 2s}
