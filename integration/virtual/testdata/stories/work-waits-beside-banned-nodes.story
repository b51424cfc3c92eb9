# After its work, mail-1 bans a balancer, and so does mail-2. The maintenance waits, and drains nothing in a loop.
cluster imap seed=1 outside=yes
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
host mail-3 region=a zone=a1
host mail-4 region=a zone=a1
1s maintain mail-1 mail-2 mail-3 max=1 bake=1s deadline=30s takes=3s
1s freeze mail-2 how=node service=imap for=2m
1s freeze mail-3 how=node service=imap for=2m
80s ban-balancer mail-1 mail-2 for=3m
expect event maintenance.node_done mail-1 until=80s
expect reason EVIDENCE_HOLDS from=130s
expect never event node.drain mail-2 until=250s
-- t1 --
{name: t1, pools: [{name: mail, services: [imap], all: true}], services: [{name: imap, drain_timeout: 5s}]}
