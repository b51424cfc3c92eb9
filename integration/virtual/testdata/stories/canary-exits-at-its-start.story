# The daemon of a new service exits right after each start. No node has that service, so the agent
# tries again every few seconds. The canary fails, and status keeps the failure meanwhile.
cluster imap jmap seed=1
host mail-1 region=a zone=a1 store=a
host mail-2 region=a zone=a1 store=a
1s break-starts mail-1 mail-2 service=jmap how=exit-soon for=90s
2s canary t2
expect event canary.failed until=25s
expect always reason SERVICE_NOT_READY from=6s until=12s
expect never event canary.passed
-- t1 --
name: t1
pools: [{name: mail, services: [imap], all: true}]
services: [{name: imap, floor: 1, drain_timeout: 5s}]
-- t2 --
name: t2
pools: [{name: mail, services: [imap, jmap], all: true}]
services: [{name: imap, floor: 1, drain_timeout: 5s}, {name: jmap, floor: 0, drain_timeout: 5s}]
policy: {rollout: {canary: 1, bake: 20s, on_fail: revert}}
