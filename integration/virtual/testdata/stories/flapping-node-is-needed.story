# One of two nodes loses its store three times. The other one cannot carry all clients, so it takes them
# again as soon as it works.
cluster imap seed=1 round-trip=200 load=130 patient=yes
host mail-1 region=a zone=z1
host mail-2 region=a zone=z2
1s lose-store mail-1 for=6s
15s lose-store mail-1 for=6s
40s lose-store mail-1 for=6s
45s idle mail-2 for=30s
expect always host mail-1 imap works from=51s
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
dns: {zone: cluster.test, ttl: 2s}
