# A sick node refuses clients. Its gate stays closed when its drain begins.
cluster imap seed=1 round-trip=200
host mail-1 region=a zone=z1
host mail-2 region=a zone=z2
host mail-3 region=a zone=z3
1s lose-store mail-1 for=1m25s
70s drain mail-1 for=15s
expect always host mail-1 imap refused from=10s until=70s
expect event assignment.drain mail-1 imap from=70s until=80s
expect never clients mail-1 from=10s until=85s
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, drain_timeout: 5s}]
