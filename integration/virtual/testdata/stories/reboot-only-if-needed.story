# The first host needs no reboot, and the second one reboots. The maintenance must not fail.
cluster imap seed=1 round-trip=200
host mail-1 region=a zone=z1
host mail-2 region=a zone=z2
host mail-3 region=a zone=z3
1s maintain mail-1 mail-2 how=reboot-some max=1 bake=2s deadline=30s takes=3s
2m approve
expect command mail-1
expect reason NOT_REBOOTED
expect event maintenance.done
expect never event maintenance.stopped
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, drain_timeout: 5s}]
dns: {zone: cluster.test, ttl: 2s}
