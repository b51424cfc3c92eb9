# mail-2 hears late of its new groups. No node routes to it before it routes to itself.
cluster imap seed=1 users=manual
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
host mail-3 region=a zone=a1
20s cut-host mail-2 for=4s
20s drain mail-1 for=30s
expect event users.moved mail-2 from=24s until=45s
expect never logins loop
expect never logins fail
-- t1 --
{name: t1, pools: [{name: all, services: [imap], all: true, users: by-name}], services: [{name: imap, floor: 1, drain_timeout: 10s}], policy: {return_after: 5s}}
