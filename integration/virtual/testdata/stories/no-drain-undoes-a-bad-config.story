# The work breaks the first node, and only the verifier sees that. The node keeps its users, and is put back.
cluster imap seed=1 outside=yes users=fence
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
host mail-3 region=a zone=a1
60s fail-unseen mail-1 mail-2 mail-3 how=by-work for=4m
61s maintain mail-1 mail-2 mail-3 max=1 deadline=30s bake=2s takes=3s how=with-undo
expect event maintenance.undo mail-1 until=100s
expect reason WORK_UNDONE mail-1
expect always users mail-1 from=60s until=4m
expect never command mail-2
expect never command mail-3
expect never logins fail from=110s
-- t1 --
name: t1
pools: [{name: mail, services: [imap], all: true, users: by-name}]
services: [{name: imap, floor: 1, drain_timeout: 5s}]
dns: {zone: cluster.test, ttl: 2s}
