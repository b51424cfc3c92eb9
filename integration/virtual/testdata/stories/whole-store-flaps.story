# The store of all nodes fails every 12 s. That is the fault of no node, so none stays closed afterwards.
cluster imap patient=yes round-trip=200 seed=1
host mail-1 region=a zone=z1 store=a
host mail-2 region=a zone=z2 store=a
host mail-3 region=a zone=z3 store=a
1s flap-store mail-1 mail-2 mail-3 for=60s
1s wait for=80s
expect always working imap 3 from=66s
expect always status ok from=70s
-- t1 --
{name: t1, pools: [{name: all, services: [imap], all: true}], dns: {zone: cluster.test, ttl: 2s}}
