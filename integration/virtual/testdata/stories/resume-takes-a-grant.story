# A second user cannot resume while the command of the first one still runs. A take-over works.
cluster imap seed=1 round-trip=200
host mail-1 region=a zone=z1
host mail-2 region=a zone=z2
1s maintain mail-1 max=1 bake=2s deadline=30s takes=3s
2s vanish how=work-goes-on for=1m
20s resume how=other-user
50s resume how=take-over
expect refused ResumeMaintenance GRANT_OF_OTHER_USER
expect never event maintenance.resumed until=49s
expect event maintenance.resumed from=50s
expect event maintenance.done
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, drain_timeout: 5s}]
dns: {zone: cluster.test, ttl: 2s}
