# A host loses its power four times. Its stand-in stays longer after each return, so it starts only twice.
cluster imap seed=1 round-trip=200 patient=yes
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
host mail-3 region=a zone=a3
2s power-off mail-1 for=25s
132s power-off mail-1 for=25s
262s power-off mail-1 for=25s
392s power-off mail-1 for=25s
expect always host mail-3 imap works from=150s until=500s
-- t1 --
{name: t1, pools: [{name: all, services: [imap], count: 2}], dns: {zone: cluster.test, ttl: 2s}}
