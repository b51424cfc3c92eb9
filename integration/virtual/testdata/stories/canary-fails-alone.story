# The check of a canary fails for less than a minute, while its peer works. The canary fails.
cluster imap seed=1
host mail-1 region=a zone=a1 store=a
host mail-2 region=a zone=a1 store=a
host mail-3 region=a zone=a1 store=a
1s canary t2
15s lose-store mail-2 for=40s
expect event canary.failed until=55s
expect never event canary.passed
-- t1 --
name: t1
pools: [{name: read, services: [imap], count: 1}]
services: [{name: imap, floor: 1, drain_timeout: 5s}]
-- t2 --
name: t2
pools: [{name: read, services: [imap], count: 3}]
services: [{name: imap, floor: 1, drain_timeout: 5s}]
policy: {rollout: {canary: 1, bake: 40s, on_fail: revert}}
