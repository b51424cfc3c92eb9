# The owner of all users boots again, and its Dovecot starts slowly. Status says that their logins fail, and they move.
cluster imap smtp-inbound patient=yes round-trip=200 seed=38 users=manual
host mail-1 region=a start=19s zone=a1
host mail-2 region=a start=16s zone=a2
host mail-3 region=a start=17s zone=a3
host mail-4 region=a start=31s zone=a4
6s lose-store mail-1 mail-2 mail-3 mail-4 for=74s
27s power-off mail-1 for=100s
expect logins fail from=130s
expect never status ok from=128s until=140s
expect users mail-2 until=145s
-- t1 --
name: t1
pools:
  - {name: a, services: [imap], count: 1, where: {store: a}, users: by-name}
  - {name: rest, services: [smtp-inbound], all: true}
dns: {zone: cluster.test, ttl: 2s}
