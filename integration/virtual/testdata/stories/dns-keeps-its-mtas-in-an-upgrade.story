# Two MTAs deliver into different stores, and have one name. They keep it when the schema rises, and status says so.
cluster imap smtp-inbound seed=1 mailboxes=delivered schema=5
host mail-1 region=a zone=a1 store=a
host mail-2 region=a zone=a1 store=b
1s max-schema schema=0
60s wait
expect always clients mail-1 smtp-inbound dns
expect always clients mail-2 smtp-inbound dns
expect reason NAME_MIXES_STORES
-- t1 --
name: t1
dns: {zone: cluster.test}
pools:
  - {name: a, services: [imap], where: {store: a}, all: true}
  - {name: b, services: [imap], where: {store: b}, all: true}
  - {name: mx, services: [smtp-inbound], all: true, shared: true}
