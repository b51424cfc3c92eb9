# The whole store is down for less than a minute, and the canary recovers last. It does not fail.
cluster imap seed=1
host mail-1 region=a zone=a1 store=a
host mail-2 region=a zone=a1 store=a
host mail-3 region=a zone=a1 store=a
1s canary t2
15s lose-store mail-1 mail-3 for=30s
15s lose-store mail-2 for=38s
expect reason SERVICE_CHECK_FAILS mail-2
expect never event canary.failed
-- t1 --
name: t1
pools: [{name: read, services: [imap], count: 1}]
services: [{name: imap, floor: 1, drain_timeout: 5s}]
-- t2 --
name: t2
pools: [{name: read, services: [imap], count: 3}]
services: [{name: imap, floor: 1, drain_timeout: 5s}]
policy: {rollout: {canary: 1, bake: 40s, on_fail: revert}}
