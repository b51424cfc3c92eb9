# Elastic: two pools follow their load. They take nodes from the third, and give them back.
name: elastic
pools:
  - name: mailbox
    services: [imap]
    scale: {metric: sessions, target: 2000, min: 2, max: 6, shrink_after: 30s}   # the default is 10m
  - name: mx
    services: [smtp]
    scale: {metric: connections, target: 20, min: 2, max: 5, shrink_after: 30s}
  - {name: web, services: [jmap, webdav], all: true, min: 2}
services:
  - {name: imap, drain_idle: 30s, rebalance_sessions: true}   # moves clients to new nodes
