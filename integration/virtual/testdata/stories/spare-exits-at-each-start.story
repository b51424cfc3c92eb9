# The only node crashes, and neither it nor the spare can start again. Each new attempt of the spare's agent must
# not renew the wait for that spare.
cluster imap smtp-inbound patient=yes round-trip=200 seed=1
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
host mail-3 region=a zone=a3
2s break-starts mail-1 mail-2 for=70s how=crash-and-exit service=imap
expect event assignment.stand_in mail-2 imap until=15s
expect always host mail-3 imap works from=28s until=70s
-- t1 --
name: t1
pools:
  - {name: read, services: [imap], count: 1}
  - {name: rest, services: [smtp-inbound], all: true}
