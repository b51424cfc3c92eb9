# Safe mode keeps silent nodes of two services in DNS. Dovecot's users are offline, and that does not hide the doubt
# about the other service.
cluster imap smtp-inbound round-trip=200 seed=7 users=manual patient=yes
host mail-1 region=a store=a zone=a1
host mail-2 region=a store=a zone=a2
host mail-3 region=a store=a zone=a3
host mail-4 region=a store=a zone=a4
5s power-off mail-1 mail-2 for=50s
5s kill-agent mail-4 for=50s
expect event safe_mode.entered
expect always effect USERS_OFFLINE from=20s until=50s
expect always effect EFFECT_UNKNOWN from=20s until=50s
expect period EFFECT_UNKNOWN smtp-inbound
-- t1 --
name: t1
pools:
  - {name: read, services: [imap], count: 2, users: by-name}
  - {name: rest, services: [smtp-inbound], all: true}
dns: {zone: cluster.test, ttl: 2s}
