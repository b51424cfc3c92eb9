# The grouping changes under load, and the pool grows meanwhile.
cluster imap seed=1 users=fence
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
host mail-3 region=a zone=a1
host mail-4 region=a zone=a1
20s apply t2
60s apply t3
80s apply t4
100s apply t5
expect users mail-2 from=20s until=60s
expect event users.regrouped from=60s until=78s
expect reason USERS_STAY_ON from=80s until=100s
expect never users from=118s
-- t1 --
{name: t1, pools: [{name: all, services: [imap], count: 1}], services: [{name: imap, floor: 1, drain_timeout: 10s}], policy: {return_after: 5s}}
-- t2 --
{name: t2, pools: [{name: all, services: [imap], all: true, users: by-name}], services: [{name: imap, floor: 1, drain_timeout: 10s}], policy: {return_after: 5s}}
-- t3 --
{name: t3, pools: [{name: all, services: [imap], all: true, users: by-domain}], services: [{name: imap, floor: 1, drain_timeout: 10s}], policy: {return_after: 5s}}
-- t4 --
{name: t4, pools: [{name: all, services: [imap], all: true}], services: [{name: imap, floor: 1, drain_timeout: 10s}], policy: {return_after: 5s}}
-- t5 --
{name: t5, pools: [{name: all, services: [imap], all: true, users: off}], services: [{name: imap, floor: 1, drain_timeout: 10s}], policy: {return_after: 5s}}
