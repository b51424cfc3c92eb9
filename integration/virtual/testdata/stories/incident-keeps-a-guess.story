# A stand-in dies beside two silent nodes, and another one replaces it. The incident says that clients may have
# failed only until then, although the effect of the silent nodes stays unknown.
cluster imap idle-check=yes patient=yes round-trip=200 seed=1799530066019 users=fence
host mail-1 region=a store=a zone=a1
host mail-2 region=a store=a zone=a2
host mail-3 region=a store=a zone=a3
host mail-4 region=a store=a zone=a4
host mail-5 region=a store=a zone=a5
6s kill-agent mail-1 mail-2 for=1m56s
25s kill-host mail-3 for=5m32s
expect effect EFFECT_UNKNOWN
-- t1 --
name: t1
pools:
  - name: a
    services: [imap]
    count: 1
    where: {store: a}
    users: by-name
dns:
  zone: cluster.test
  ttl: 2s
