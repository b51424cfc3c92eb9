# A node needs 100 s to start. Its maintenance waits for that, and goes on to the next node.
cluster imap seed=1 patient=yes
host mail-1 region=c zone=c1 start=100s
host mail-2 region=a zone=a1
host mail-3 region=a zone=a2
5s maintain mail-1 mail-2 max=1 bake=10s deadline=30s takes=5s
1s wait for=4m
expect event maintenance.node_done mail-1 from=110s
expect event maintenance.node_done mail-2
expect never cause DAEMON_FAILS
expect never working imap 1
-- t1 --
{name: t1, pools: [{name: all, services: [imap], all: true}], services: [{name: imap, drain_timeout: 5s}]}
