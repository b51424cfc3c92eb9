# The command fails, and so does its undo. The node goes on serving, and no other one is changed.
cluster imap seed=1
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
host mail-3 region=a zone=a1
1s maintain mail-1 mail-2 mail-3 max=1 deadline=30s bake=2s takes=10s how=with-undo
5s fail-work for=1s
18s fail-work for=40s
expect event maintenance.undo mail-1
expect reason UNDO_FAILED mail-1
expect always host mail-1 imap works from=1s
expect never command mail-2
expect never command mail-3
-- t1 --
name: t1
pools: [{name: mail, services: [imap], all: true}]
services: [{name: imap, floor: 1, drain_timeout: 5s}]
dns: {zone: cluster.test, ttl: 2s}
