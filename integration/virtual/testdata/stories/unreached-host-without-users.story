# The Dovecot of a stand-in hangs from its start, and its peers cannot reach it. It has no users, so neither status
# nor an incident says that clients may fail.
cluster imap idle-check=yes patient=yes round-trip=200 seed=145 users=fence
host mail-1 region=a store=a zone=a1
host mail-2 region=a store=a zone=a2
host mail-3 region=a store=a zone=a3
5s hang mail-1 mail-3 for=1m54s service=imap
expect reason PEER_UNREACHED
expect never effect EFFECT_MAY_FAIL from=45s until=100s
expect incident fault PEER_UNREACHED EFFECT_NONE
-- t1 --
name: t1
pools:
  - name: a
    services: [imap]
    count: 2
    where: {store: a}
    users: by-name
dns:
  zone: cluster.test
  ttl: 2s
