# Planned work on a healthy cluster fails no client, and leaves no message behind.
cluster imap smtp-inbound seed=1 round-trip=200
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
host mail-3 region=b zone=b1
host mail-4 region=b zone=b2
1s defer-mail mail-1 for=1m20s
1s defer-mail mail-2 for=2m
1m maintain mail-1 mail-2 how=reboot max=1 bake=2s deadline=40s takes=5s
1m5s restart-agent mail-3
expect mail mail-1 queued from=72s until=80s
expect mail mail-2 queued from=112s until=120s
expect event maintenance.done
expect never failures
-- t1 --
name: t1
pools: [{name: all, services: [imap, smtp-inbound], count: 3}]
services: [{name: imap, floor: 2, drain_timeout: 5s}, {name: smtp-inbound, drain_timeout: 5s}]
policy: {return_after: 5s}
dns: {zone: cluster.test, ttl: 2s}
