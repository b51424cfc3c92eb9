# The host does not come back in time. Status then names its mail.
cluster smtp-inbound seed=1
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
host mail-3 region=a zone=a3
1s defer-mail mail-1 for=60s
20s maintain mail-1 mail-2 max=1 bake=2s deadline=40s takes=3s how=reboot queue=keep
21s fail-work how=power-off for=150s
expect never reason MAIL_STRANDED until=100s
expect reason MAIL_STRANDED mail-1
expect never command mail-2 until=140s
-- t1 --
{name: t1, pools: [{name: all, services: [smtp-inbound], all: true}], policy: {max_moving: 100%}, dns: {zone: cluster.test, ttl: 2s}}
