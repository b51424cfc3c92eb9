# What the nodes serve already. Applying it moves nothing.
# Pools name their nodes one by one; once Roster acts, `where` and a size do better.
#
# A floor is the fewest ready nodes that a service may have: 1 each, unless you
# raise it under `services:`, as {name: imap, floor: 2}. Ready now:
#   housekeeping 1
#   imap 4
#   indexing 1
#   jmap 4
#   pop3 4
#   push 1
#   smtp-outbound 4
#
# alone could run push, which does not answer there
# b-1 has store b, and a-1 has a: correct `storage`, or split their pool
# The shared pools take effect after `roster node activate` and `roster maintenance run`.
name: stores
pools:
  - name: mail
    services: [housekeeping, imap, indexing, jmap, pop3, smtp-outbound]
    count: 1
    nodes: [alone]
  - name: mail-2
    services: [imap, jmap, pop3, smtp-outbound]
    count: 3
    nodes: [a-1, a-2, b-1]
  - name: push
    services: [push]
    count: 1
    nodes: [own]
  - name: chores
    services: [housekeeping]
    count: 1
    nodes: [a-1, a-2]
    shared: true
  - name: chores-2
    services: [housekeeping]
    count: 1
    nodes: [b-1]
    shared: true
  - name: index
    services: [indexing]
    count: 2
    nodes: [a-1, a-2]
    shared: true
  - name: index-2
    services: [indexing]
    count: 1
    nodes: [b-1]
    shared: true
  - name: push-2
    services: [push]
    count: 1
    nodes: [a-1, a-2]
    shared: true
  - name: push-3
    services: [push]
    count: 1
    nodes: [b-1]
    shared: true
services:
  - name: housekeeping
  - name: imap
    drain_idle: 30s
  - name: indexing
  - name: jmap
    drain_idle: 30s
  - name: push
