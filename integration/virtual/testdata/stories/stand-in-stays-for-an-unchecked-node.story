# The agent of mail-1 ends, and then its store hangs. The next agent reports the old verdict until its first check
# ends. The stand-in stays until then, although return_after is shorter.
cluster imap round-trip=200 seed=1
host mail-1 region=a store=a zone=a1
host mail-2 region=a store=a zone=a2
host mail-3 region=a store=a zone=a3
host mail-4 region=a store=a zone=a4
20s kill-agent mail-1 for=25s
40s hang-store mail-1 for=25s
expect event assignment.stand_in * imap until=45s
expect event node.up mail-1 from=45s until=50s
expect never event assignment.drain until=64s
expect event assignment.returned * imap from=65s
-- t1 --
name: t1
pools: [{name: read, services: [imap], count: 2}]
services: [{name: imap, floor: 2, drain_timeout: 5s}]
policy: {return_after: 5s, drain_delay: 5s}
