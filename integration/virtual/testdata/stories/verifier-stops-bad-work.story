# The work breaks a host, and no check sees it. The maintenance stops, and drains that host again.
cluster imap smtp-inbound seed=1 outside=yes
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
host mail-3 region=a zone=a1
1s fail-unseen mail-1 mail-2 mail-3 how=by-work for=2m
2s maintain mail-1 mail-2 mail-3 max=1 bake=1s deadline=10s takes=3s
expect reason MAINTENANCE_STOPPED until=1m
expect never command mail-2
expect never clients mail-1 imap list from=20s until=2m
expect never clients mail-1 imap haproxy from=20s until=2m
-- t1 --
name: t1
pools: [{name: mail, services: [imap, smtp-inbound], all: true}]
services: [{name: imap, drain_timeout: 5s}, {name: smtp-inbound, drain_timeout: 5s}]
