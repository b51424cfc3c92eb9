# A config gets a typo, with which Dovecot would not start. The maintenance takes that node only after the repair.
cluster imap seed=1 users=manual
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
host mail-3 region=a zone=a1
1s maintain mail-1 mail-2 max=1 bake=2s deadline=10s takes=5s
5s edit-config mail-2 for=3m
expect reason AGENT_WARNS mail-2 until=20s
expect event maintenance.node_done mail-1 until=150s
expect always host mail-2 imap works until=184s
expect never event node.drain mail-2 until=184s
expect command mail-2 from=185s
-- t1 --
{name: t1, pools: [{name: all, services: [imap], all: true, users: by-name}], services: [{name: imap, floor: 1, drain_timeout: 10s}], policy: {return_after: 5s}}
