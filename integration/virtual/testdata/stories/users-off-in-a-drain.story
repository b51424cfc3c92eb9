# `users: off` comes while mail-1 still has users. It is not empty before it has closed them. Otherwise its host is
# switched off, and no other node may open any user.
cluster imap seed=1 users=manual
host mail-1 region=a store=a zone=a1
host mail-2 region=a store=a zone=a1
host mail-3 region=a store=a zone=a1
20s switch-off mail-1 for=5s
40s apply t2
expect always users mail-1 until=42s
expect never event node.drained mail-1 until=43s
expect event node.drained mail-1
expect never logins wait from=58s
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true, users: by-name}]
services: [{name: imap, floor: 1, drain_timeout: 5s}]
policy: {down_after: 10s, return_after: 5s, drain_delay: 0s}
-- t2 --
name: t2
pools: [{name: all, services: [imap], all: true, users: "off"}]
services: [{name: imap, floor: 1, drain_timeout: 5s}]
policy: {down_after: 10s, return_after: 5s, drain_delay: 0s}
