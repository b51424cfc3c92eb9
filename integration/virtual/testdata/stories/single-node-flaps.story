# The only node fails again and again, each time for less than down_after. It gets a stand-in, which stays.
cluster imap seed=1 patient=yes
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
1s lose-store mail-1 for=6s
13s lose-store mail-1 for=6s
25s lose-store mail-1 for=6s
37s lose-store mail-1 for=6s
49s lose-store mail-1 for=6s
61s lose-store mail-1 for=6s
expect event assignment.stand_in mail-2 imap until=40s
expect always host mail-2 imap works from=40s until=120s
-- t1 --
{name: t1, pools: [{name: all, services: [imap], count: 1}], services: [{name: imap, floor: 1}], dns: {zone: cluster.test, ttl: 5s}}
