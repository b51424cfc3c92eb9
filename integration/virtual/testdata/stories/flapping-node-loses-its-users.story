# The store of a Dovecot fails every 12 s, each time for less than down_after. Its users move to its peers.
cluster imap users=fence patient=yes round-trip=200 seed=1
host mail-1 region=a zone=z1 store=a
host mail-2 region=a zone=z2 store=a
host mail-3 region=a zone=z3 store=a
1s flap-store mail-1 for=120s
expect never logins fail from=50s
expect never users mail-1 from=50s until=120s
-- t1 --
{name: t1, pools: [{name: all, services: [imap], all: true, users: by-name}], dns: {zone: cluster.test, ttl: 2s}}
