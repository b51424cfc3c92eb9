# The only replacement of mail-1 has an expired certificate. Its start cannot change that, so the
# maintenance must not take mail-1 and give it back again and again.
cluster imap seed=1 round-trip=100
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
1s expire mail-2 for=1m
10s maintain mail-1 how=command max=1 bake=2s deadline=40s takes=10s
30s maintain mail-1 how=allow-stop max=1 bake=2s deadline=40s takes=10s
expect reason MAIL_CERTIFICATE mail-2 until=10s
expect refused StartMaintenance MAINTENANCE_BLOCKED until=20s
expect never event assignment.undrain mail-1
expect event maintenance.done
-- t1 --
name: t1
pools: [{name: a, services: [imap], count: 1}]
services: [{name: imap, floor: 1, drain_timeout: 15s}]
policy: {return_after: 5s, drain_delay: 5s}
dns: {zone: cluster.test, ttl: 2s}
