# Three of six hosts of a pool lose their power. The other three are overloaded, and three healthy spares are idle.
# The spares start, although Roster is in safe mode and the default floor of 1 is met.
cluster imap load=480 seed=1 round-trip=200 patient=yes
host mail-1 region=a zone=z1 store=a
host mail-2 region=a zone=z2 store=a
host mail-3 region=a zone=z3 store=a
host mail-4 region=a zone=z4 store=a
host mail-5 region=a zone=z5 store=a
host mail-6 region=a zone=z6 store=a
host mail-7 region=a zone=z7 store=a
host mail-8 region=a zone=z8 store=a
host mail-9 region=a zone=z9 store=a
1s power-off mail-1 mail-2 mail-3 for=120s
expect event safe_mode.entered
expect always working imap 6 from=15s until=120s
-- t1 --
name: t1
pools: [{name: read, services: [imap], count: 6}]
dns: {zone: cluster.test, ttl: 2s}
