# A node keeps failing, and its only peer cannot carry all clients. So it gets its share whenever it works.
cluster imap load=190 patient=yes round-trip=200 seed=1
host mail-1 region=a zone=z1 store=a
host mail-2 region=a zone=z2 store=a
1s lose-store mail-1 for=3s
11s lose-store mail-1 for=3s
21s lose-store mail-1 for=3s
1s wait for=110s
expect host mail-1 imap refused from=26s until=40s
expect never failures imap from=70s
-- t1 --
{name: t1, pools: [{name: all, services: [imap], all: true}], dns: {zone: cluster.test, ttl: 2s}}
