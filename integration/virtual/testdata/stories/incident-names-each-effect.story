# Two hosts lose their power, and one its agent. One store has no node for imap. The incident also names the other
# clients that may have failed.
cluster imap smtp-inbound idle-check=yes load=75 patient=yes round-trip=200 seed=6
host mail-1 region=a store=a zone=a1
host mail-2 region=a store=b zone=a2
host mail-3 region=a store=a zone=a3
host mail-4 region=a store=b zone=a4
4s power-off mail-1 mail-2 for=1m31s
4s kill-agent mail-3 for=1m31s
36s kill-agent mail-1 for=5m55s
expect event safe_mode.entered
expect period EFFECT_UNSERVED imap
expect period EFFECT_MAY_FAIL
-- t1 --
name: t1
pools:
  - name: a
    services: [imap]
    count: 1
    where: {store: a}
  - name: b
    services: [imap]
    count: 2
    where: {store: b}
  - name: rest
    services: [smtp-inbound]
    all: true
services:
  - name: imap
    floor: 2
dns:
  zone: cluster.test
  ttl: 2s
