# A balancer can use only mail-1. The drain of that node waits until the ban ends.
cluster imap seed=1 outside=yes
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
1s ban-balancer mail-2 for=80s
30s drain mail-1 for=100s
expect always reason BALANCER_HOLDS mail-1 from=40s until=80s
expect always clients mail-1 imap haproxy until=80s
expect event assignment.drain mail-1 imap from=80s until=110s
-- t1 --
{name: t1, pools: [{name: mail, services: [imap], all: true}], services: [{name: imap, drain_timeout: 5s}]}
