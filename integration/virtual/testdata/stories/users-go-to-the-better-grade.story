# The check of mail-2 gives no result. It keeps its users, and those of a drained node go to mail-3.
cluster imap seed=1 users=manual
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
host mail-3 region=a zone=a1
1s lose-result mail-2 how=check for=90s
20s drain mail-1 for=60s
expect always users mail-2
expect event users.moved mail-3 from=20s until=80s
expect never event users.moved mail-2 from=20s until=80s
-- t1 --
{name: t1, pools: [{name: all, services: [imap], all: true, users: by-name}], services: [{name: imap, drain_timeout: 10s}]}
