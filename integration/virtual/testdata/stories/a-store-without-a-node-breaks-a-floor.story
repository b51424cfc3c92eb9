# The only node of store a dies, and no other one reaches that store. The service still has its floor.
cluster imap seed=1 round-trip=200
host mail-1 region=a zone=z1 store=a
host mail-2 region=a zone=z2 store=b
host mail-3 region=a zone=z3 store=b
host mail-4 region=a zone=z4 store=b
1s power-off mail-1 for=50s
expect always status floor-broken from=18s until=50s
expect incident fault NODE_DOWN EFFECT_UNSERVED mail-1
-- t1 --
name: t1
pools: [{name: a, services: [imap], where: {store: a}, count: 1}, {name: b, services: [imap], where: {store: b}, count: 2}]
