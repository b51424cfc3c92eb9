# mail-2 fails three times, and so gets no clients, although it works again. That overloads its peers a little. None of
# their checks fails, so Roster does not see that they lack room.
cluster imap load=225 patient=yes round-trip=200 seed=91
host mail-1 region=a store=a zone=a1
host mail-2 region=a store=a zone=a2
host mail-3 region=a store=a zone=a3
4s lose-store mail-2 for=12s
22s lose-store mail-2 for=10s
43s lose-store mail-2 for=15s
1m30s lose-store mail-2 for=5s
expect cause DAEMON_FAILS
breaks clients/overload/unseen-beside-an-unsteady-node
-- t1 --
name: t1
pools: [{name: a, services: [imap], count: 3}]
dns: {zone: cluster.test, ttl: 2s}
