# Each MTA delivers into the store of its host. Only a host of the same store stands in.
cluster imap smtp-inbound seed=1 mailboxes=delivered
host mail-1 region=a zone=a1 store=a
host mail-2 region=a zone=a1 store=b
host mail-3 region=b zone=b1 store=a
1s power-off mail-1 for=30s
expect host mail-3 smtp-inbound works
expect never host mail-2 smtp-inbound works
-- t1 --
name: t1
pools:
  - {name: a, services: [imap], where: {store: a}, all: true}
  - {name: b, services: [imap], where: {store: b}, all: true}
  - {name: mx, services: [smtp-inbound], count: 1, nodes: [mail-1], shared: true}
