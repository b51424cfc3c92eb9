# The store hangs, and the agent of the only node dies before its check ends. The daemon keeps running, but nobody
# checks it. So the incident of that agent says that the effect is unknown.
cluster imap combined=yes load=60 patient=yes round-trip=200 seed=269
host mail-1 region=a store=a zone=a1
host mail-2 region=a store=a zone=a2
host mail-3 region=a store=a zone=a3
5s hang-store mail-1 mail-2 mail-3 for=1m59s
7s kill-agent mail-1 for=2m23s
expect event node.down mail-1
expect incident fault NODE_DOWN EFFECT_UNKNOWN mail-1
expect incident fault DAEMON_FAILS EFFECT_UNSERVED
-- t1 --
{name: t1, pools: [{name: a, services: [imap], count: 1}], dns: {zone: cluster.test, ttl: 2s}}
