# No login fails in a drain, when a node joins, or in a maintenance.
cluster imap seed=1 users=fence
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
host mail-3 region=a zone=a1
host mail-4 region=a zone=a1
host mail-5 region=a zone=a1 late=yes
20s drain mail-1 for=50s
30s join mail-5
80s maintain mail-2 mail-3 max=1 bake=5s deadline=40s takes=5s how=reboot
expect event node.drained mail-1
expect users mail-5
expect command mail-2
expect never logins fail
-- t1 --
{name: t1, pools: [{name: all, services: [imap], all: true, users: by-name}], services: [{name: imap, floor: 1, drain_timeout: 10s}], policy: {return_after: 5s}}
