# The host of the only node loses its power. A spare starts and the dead host leaves DNS, both before down_after.
cluster imap idle-check=yes patient=yes round-trip=200 seed=1
host mail-1 region=a zone=z1 store=a
host mail-2 region=a zone=z2 store=a
4s power-off mail-1 for=40s
expect never working imap 0 from=13s until=44s
expect never failures imap dns from=15s until=44s
-- t1 --
{name: t1, pools: [{name: read, services: [imap], count: 1}], dns: {zone: cluster.test, ttl: 2s}}
