# The store of one node fails every 12 s for 6 s. It then gets no clients until it is calm.
cluster imap seed=1 round-trip=200 patient=yes
host mail-1 region=a zone=z1 store=a
host mail-2 region=a zone=z2 store=a
host mail-3 region=a zone=z3 store=a
host mail-4 region=a zone=z4 store=a
1s flap-store mail-1 for=240s
expect never failures imap from=30s until=240s
expect working imap 3 from=40s until=240s
expect clients mail-1 imap dns from=280s
-- t1 --
name: t1
pools: [{name: read, services: [imap], count: 3}]
dns: {zone: cluster.test, ttl: 2s}
