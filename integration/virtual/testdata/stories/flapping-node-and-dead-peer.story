# The check of a node has flapped. Then its only peer dies, and it serves all clients.
cluster imap seed=1 patient=yes
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
1s lose-store mail-1 for=6s
13s lose-store mail-1 for=6s
25s lose-store mail-1 for=6s
37s lose-store mail-1 for=6s
49s lose-store mail-1 for=6s
61s lose-store mail-1 for=6s
70s power-off mail-2 for=100s
expect never failures imap dns from=95s until=165s
-- t1 --
{name: t1, pools: [{name: all, services: [imap], all: true}], services: [{name: imap, floor: 1}], dns: {zone: cluster.test, ttl: 5s}}
