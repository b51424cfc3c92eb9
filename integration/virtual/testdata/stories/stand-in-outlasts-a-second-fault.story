# The only node loses its store twice. Its stand-in stays for return_after from the first recovery, and so
# still serves at the second fault.
cluster imap seed=1 round-trip=200
host mail-1 region=a zone=z1 store=a
host mail-2 region=a zone=z2 store=a
1s lose-store mail-1 for=25s
60s lose-store mail-1 for=15s
expect always host mail-2 imap works from=20s until=120s
expect never event assignment.drain mail-2 until=120s
-- t1 --
name: t1
pools: [{name: read, services: [imap], count: 1}]
dns: {zone: cluster.test, ttl: 2s}
