# A host has no power. Later the network begins safe mode. Only the hosts that are cut off keep their clients.
cluster imap webdav seed=1
host mail-1 region=a zone=a2
host mail-2 region=a zone=a1
host mail-3 region=a zone=a2
host mail-4 region=a zone=a1
host mail-5 region=a zone=a2
host mail-6 region=a zone=a1
1s power-off mail-1 for=80s
35s cut-host mail-2 mail-3 mail-4 for=40s
expect status safe-mode
expect never clients mail-1 webdav list from=20s until=80s
expect always clients mail-2 imap list until=75s
expect always clients mail-3 imap dns until=75s
expect always clients mail-4 imap dns until=75s
-- t1 --
name: t1
pools:
  - {name: web, services: [webdav], count: 2, nodes: [mail-1, mail-6]}
  - {name: read, services: [imap], all: true}
services: [{name: imap, floor: 1, drain_timeout: 5s}]
dns: {zone: cluster.test, ttl: 2s}
