# The caller dies during the command. Nothing goes on until a resume, which repeats the command.
cluster imap seed=1
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
host mail-3 region=a zone=a1
1s maintain mail-1 mail-2 mail-3 max=1 deadline=30s bake=2s takes=10s how=no-drain
6s vanish for=40s
50s resume
expect reason MAINTENANCE_NO_CALLER
expect never command from=8s until=50s
expect command mail-1 from=50s
expect event maintenance.done
expect always working imap 3 from=1s
-- t1 --
name: t1
pools: [{name: mail, services: [imap], all: true}]
services: [{name: imap, floor: 1, drain_timeout: 5s}]
dns: {zone: cluster.test, ttl: 2s}
