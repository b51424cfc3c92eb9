# The operator drains a sick node to repair it. Status warns until the check passes again, and then says so.
cluster imap seed=1 idle-check=yes patient=yes
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
host mail-3 region=a zone=a1
1s lose-store mail-1 for=120s
20s drain mail-1 for=200s
expect always reason DRAINED_NODE_SICK mail-1 from=90s until=120s
expect never reason DRAINED_NODE_SICK from=170s
expect always reason CHECK_PASSES_AGAIN mail-1 from=170s until=215s
expect never reason CHECK_PASSES_AGAIN until=120s
expect never failures imap from=15s
-- t1 --
{name: t1, pools: [{name: all, services: [imap], count: 2}], services: [{name: imap, drain_timeout: 5s}]}
