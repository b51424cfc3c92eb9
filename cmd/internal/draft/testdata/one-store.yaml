# What the nodes serve already. Applying it moves nothing.
# Pools name their nodes one by one; once Roster acts, `where` and a size do better.
#
# A floor is the fewest ready nodes that a service may have: 1 each, unless you
# raise it under `services:`, as {name: imap, floor: 2}. Ready now:
#   imap 3
#   jmap 3
#   pop3 3
#   smtp-inbound 1
#   smtp-outbound 3
#
# The shared pools take effect after `roster node activate` and `roster maintenance run`.
name: one-store
pools:
  - name: mail
    services: [imap, jmap, pop3, smtp-outbound]
    count: 3
    nodes: ["a-[1-3]"]
  - name: smtp-inbound
    services: [smtp-inbound]
    count: 1
    nodes: [mx]
  - name: chores
    services: [housekeeping]
    count: 1
    shared: true
  - name: index
    services: [indexing]
    count: 2
    shared: true
  - name: push
    services: [push]
    count: 1
    shared: true
services:
  - name: imap
    drain_idle: 30s
  - name: jmap
    drain_idle: 30s
