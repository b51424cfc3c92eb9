# Status names a secondary that does not answer, and a maintenance ends without it.
cluster imap seed=1
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
host mail-3 region=a zone=a3
1s hold-secondary for=150s
3s maintain mail-1 mail-2 how=command max=1 bake=1s deadline=60s takes=3s
expect always reason DNS_SECONDARY_UNKNOWN from=20s until=145s
expect event maintenance.done until=120s
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, floor: 1, drain_timeout: 5s}]
dns: {zone: cluster.test, ttl: 2s, records: [{name: _acme-challenge.imap, type: CNAME, value: acme.test.}]}
