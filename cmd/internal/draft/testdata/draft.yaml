# What the nodes serve already. Applying it moves nothing.
# Pools name their nodes one by one; once Roster acts, `where` and a size do better.
#
# A floor is the fewest ready nodes that a service may have: 1 each, unless you
# raise it under `services:`, as {name: imap, floor: 2}. Ready now:
#   imap 6
#   jmap 4
#   smtp-inbound 2
#   spam-trap 2
#
# mail-6 acts and serves nothing: it is in no pool here, and free for what you add
# mail-8 observes and serves nothing: it is in no pool
# mail-9 could run jmap, which does not answer there
cluster: example-mail
name: what-runs
pools:
  - name: imap
    services: [imap]
    count: 2
    nodes: [mail-7, mail-9]
  - name: imap-jmap
    services: [imap, jmap]
    count: 4
    nodes: [mail-10, "mail-[1-3]"]
  - name: smtp
    services: [smtp-inbound, spam-trap]
    count: 2
    nodes: [mx-a, mx-b]
services:
  - name: spam-trap
