# A zone loses its only node with imap. The other zone has enough nodes, but a node of this zone must stand in.
cluster imap webdav seed=1
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
host mail-3 region=a zone=a1
host mail-4 region=a zone=a2
host mail-5 region=a zone=a2
1s power-off mail-4 for=40s
expect always host mail-5 imap works from=20s until=40s
expect never host mail-3 imap works
expect event assignment.returned mail-5 imap from=41s
-- t1 --
name: t1
pools:
  - {name: read, services: [imap], count: 3, nodes: [mail-1, mail-2, mail-4]}
  - {name: web, services: [webdav], count: 2, nodes: [mail-3, mail-5]}
services: [{name: imap, floor: 2, floors: [{min: 1, per: zone}], drain_timeout: 5s}]
policy: {return_after: 5s}
dns: {zone: cluster.test, ttl: 2s}
