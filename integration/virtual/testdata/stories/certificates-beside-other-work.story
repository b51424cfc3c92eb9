# Expired certificates and a refused sender meet two stores, a sick node, a maintenance and a restore.
cluster imap smtp-outbound seed=2
host mail-1 region=a zone=a1 store=a
host mail-2 region=a zone=a1 store=b
host mail-3 region=a zone=a1 store=a
host mail-4 region=a zone=a1 store=b
host mail-5 region=a zone=a1 store=a
1s expire mail-1 mail-2 mail-4 for=200s
1s fail-sender mail-2 how=ptr for=200s
20s lose-store mail-3 for=40s
70s maintain mail-5 bake=3s deadline=30s max=1 takes=3s
120s restore after=10s
expect never clients mail-1 imap from=12s until=125s
expect always clients mail-2 imap list from=12s until=125s
expect reason SENDER_FAULT mail-2
expect event maintenance.done
-- t1 --
{name: t1, pools: [{name: a, services: [imap, smtp-outbound], all: true, where: {store: a}}, {name: b, services: [imap, smtp-outbound], all: true, where: {store: b}}], services: [{name: smtp-outbound, domains: [example.org]}], policy: {drain_delay: 5s}}
