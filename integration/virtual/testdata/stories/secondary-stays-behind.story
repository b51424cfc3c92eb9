# A secondary answers with an old zone for two minutes. The drained node takes its clients for all that time.
cluster imap seed=1
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
19s hold-secondary how=stale for=120s
20s drain mail-1 for=180s
expect always host mail-1 imap works until=139s
expect always reason DNS_PENDING mail-1 from=30s until=135s
expect event assignment.stop mail-1 imap from=139s until=180s
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, floor: 1, drain_timeout: 5s}]
dns: {zone: cluster.test, ttl: 2s}
