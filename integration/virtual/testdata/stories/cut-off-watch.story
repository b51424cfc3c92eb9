# Each member in turn is cut off from the others while a node drains. A watch of the endpoints leaves that member.
cluster imap seed=1
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
host mail-3 region=a zone=a3
1s cut-member m1 for=35s
16s drain mail-1 for=20s
45s cut-member m2 for=35s
1m drain mail-2 for=20s
1m29s cut-member m3 for=35s
1m44s drain mail-3 for=20s
expect never clients mail-1 imap list from=23s until=35s
expect never clients mail-2 imap list from=67s until=79s
expect never clients mail-3 imap list from=111s until=123s
expect never failures
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
services: [{name: imap, floor: 1, drain_timeout: 5s}]
policy: {drain_delay: 3s}
