# Three hosts have a member. No command begins while another member is lost, and none beside another command.
# The last step keeps the operator from aborting the maintenance while its second node waits.
cluster imap seed=1 round-trip=200 latency=5ms
host mail-1 region=a zone=a1 member=m1
host mail-2 region=a zone=a2 member=m2
host mail-3 region=b zone=b1 member=m3
host mail-4 region=b zone=b2
10s maintain mail-1 mail-2 max=2 bake=5s deadline=90s takes=10s
20s kill-member m3 for=70s
140s restart-agent mail-4
expect never command from=45s until=90s
expect command from=90s
expect command mail-1
expect command mail-2
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, floor: 1, drain_timeout: 5s}]
policy: {max_moving: 100%}
dns: {zone: cluster.test, ttl: 2s}
