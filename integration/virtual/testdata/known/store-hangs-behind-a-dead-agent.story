# The store hangs, and the agent of the only node dies before its check ends. The incident of that agent later says
# that it affected nobody, and that of the store begins only when a stand-in finds it.
breaks incidents/understated/all-fail
cluster imap combined=yes load=60 patient=yes round-trip=200 seed=269
host mail-1 region=a store=a zone=a1
host mail-2 region=a store=a zone=a2
host mail-3 region=a store=a zone=a3
5s hang-store mail-1 mail-2 mail-3 for=1m59s
7s kill-agent mail-1 for=2m23s
expect event node.down mail-1
-- t1 --
{name: t1, pools: [{name: a, services: [imap], count: 1}], dns: {zone: cluster.test, ttl: 2s}}
