# Three of four nodes lose their store, which begins safe mode. Two nodes of the other pool stand in all the same.
cluster imap smtp-inbound patient=yes round-trip=200 seed=1
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
host mail-3 region=a zone=a3
host mail-4 region=a zone=a4
host mail-5 region=a zone=a5
host mail-6 region=a zone=a6
host mail-7 region=a zone=a7
2s lose-store mail-1 mail-2 mail-3 for=90s
expect event safe_mode.entered
expect never failures imap dns from=35s until=90s
-- t1 --
name: t1
pools:
  - {name: read, services: [imap], count: 4}
  - {name: rest, services: [smtp-inbound], all: true}
dns: {zone: cluster.test, ttl: 2s}
