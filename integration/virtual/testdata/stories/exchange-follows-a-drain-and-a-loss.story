# Exchange has backends of another kind than other services. Its clients leave a node that drains,
# and one that loses its store.
cluster jmap exchange combined=yes seed=1 round-trip=200 latency=5ms
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
host mail-3 region=b zone=b1
1s lose-store mail-2 for=25s
70s drain mail-1 for=35s
expect never clients mail-2 from=12s until=25s
expect never clients mail-1 from=85s until=100s
-- t1 --
name: t1
pools: [{name: all, services: [jmap, exchange], all: true}]
services: [{name: jmap, drain_timeout: 5s}, {name: exchange, drain_timeout: 5s}]
dns: {zone: cluster.test, ttl: 2s}
