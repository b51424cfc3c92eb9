# After its work, the check of mail-1 has no result. It may refuse all clients, so it is drained again soon.
cluster imap seed=1
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
host mail-3 region=a zone=a1
10s maintain mail-1 mail-2 max=1 bake=60s deadline=30s takes=3s
40s lose-result mail-1 how=check for=200s
expect always reason MAINTENANCE_STOPPED from=90s until=200s
expect never clients mail-1 imap from=95s until=200s
expect never event node.drain mail-2 until=200s
-- t1 --
{name: t1, pools: [{name: mail, services: [imap], all: true}], services: [{name: imap, drain_timeout: 5s}]}
