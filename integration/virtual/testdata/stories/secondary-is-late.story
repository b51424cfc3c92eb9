# A drain and a maintenance keep the port open until the secondary knows, also under a new leader.
cluster imap seed=1
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
host mail-3 region=a zone=a3
19s hold-secondary how=stale for=8s
20s drain mail-1 for=30s
69s hold-secondary how=stale for=8s
70s maintain mail-2 how=command max=1 bake=1s deadline=40s takes=3s
119s hold-secondary how=stale for=8s
120s drain mail-3 for=30s
121s kill-member leader for=20s
expect always host mail-1 imap works until=30s
expect always host mail-2 imap works until=80s
expect always host mail-3 imap works until=130s
expect reason DNS_PENDING mail-3 from=123s
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, floor: 1, drain_timeout: 5s}]
dns: {zone: cluster.test, ttl: 2s, records: [{name: _acme-challenge.imap, type: CNAME, value: acme.test.}]}
