# One host is dead, and the agent of its peer ends. That peer still answers, so nothing says that no node is ready.
cluster imap smtp-inbound combined=yes patient=yes round-trip=200 seed=1799530066173 sessions=300 via=dns
host mail-1 region=a store=a zone=a1
host mail-2 region=a store=a zone=a2
host mail-3 region=a store=a zone=a3
7s kill-host mail-1 for=1m22s
32s kill-agent mail-2 for=1m36s
2m18s hang-store mail-1 mail-2 mail-3 for=2m19s
expect cause NODE_DOWN
-- t1 --
name: t1
pools:
  - name: a
    services: [imap]
    count: 2
    where: {store: a}
  - name: rest
    services: [smtp-inbound]
    all: true
services:
  - name: imap
    drain_idle: 20s
    rebalance_sessions: true
dns:
  zone: cluster.test
  ttl: 2s
