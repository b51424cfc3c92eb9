# A node keeps failing, and gets no clients. Its peers end no sessions to even them out until it is steady again.
cluster imap patient=yes round-trip=200 seed=1799530066120 sessions=300 via=sticky
host mail-1 region=a store=a zone=a1
host mail-2 empty=yes region=a store=b zone=a2
host mail-3 region=a store=a zone=a3
host mail-4 region=a store=b zone=a4
host mail-5 region=a store=a zone=a5
1m1s lose-store mail-1 for=19s
1m11s kill-host mail-3 for=1m49s
1m42s lose-store mail-1 for=8s
2m0s lose-store mail-1 for=20s
2m39s lose-store mail-1 for=20s
3m20s lose-store mail-1 for=11s
expect reason SESSIONS_WAIT from=230s until=270s
-- t1 --
name: t1
pools:
  - name: a
    services: [imap]
    count: 2
    where: {store: a}
  - name: b
    services: [imap]
    count: 2
    where: {store: b}
services:
  - name: imap
    floor: 2
    drain_idle: 21s
    rebalance_sessions: true
policy:
  safe_mode_max: 1m
dns:
  zone: cluster.test
  ttl: 2s
