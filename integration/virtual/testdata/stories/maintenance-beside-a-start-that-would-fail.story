# During a maintenance, the agent of mail-2 finds that its daemon would not start again. That node keeps
# serving, and has its turn only after the repair.
cluster imap seed=1
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
host mail-3 region=a zone=a1
1s maintain mail-1 mail-2 max=1 bake=2s deadline=10s takes=5s
5s break-starts mail-2 service=imap how=foreseen for=2m
expect event maintenance.node_done mail-1 until=100s
expect reason NODE_WOULD_NOT_START mail-2 until=100s
expect always host mail-2 imap works until=124s
expect never event node.drain mail-2 until=124s
expect command mail-2 from=125s
-- t1 --
{name: t1, pools: [{name: all, services: [imap], all: true}], services: [{name: imap, floor: 1, drain_timeout: 10s}], policy: {return_after: 5s}}
