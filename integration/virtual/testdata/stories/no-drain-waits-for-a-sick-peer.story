# mail-3 falls sick during the first command. The floor then needs mail-2, so its command waits for the repair.
cluster imap seed=1
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
host mail-3 region=a zone=a1
1s maintain mail-1 mail-2 max=1 deadline=30s bake=2s takes=20s how=no-drain
5s lose-store mail-3 for=70s
expect event maintenance.node_done mail-1 until=60s
expect never command mail-2 until=75s
expect command mail-2 from=75s
expect event maintenance.done
-- t1 --
name: t1
pools: [{name: mail, services: [imap], all: true}]
services: [{name: imap, floor: 2, drain_timeout: 5s}]
dns: {zone: cluster.test, ttl: 2s}
