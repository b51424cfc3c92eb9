# The store of the only node fails 27 times. That is one incident, which counts only the time of the failures.
# Before schema 6 no node is unsteady, so each pass is a recovery.
cluster imap schema=5 seed=1 round-trip=200
host mail-1 region=a zone=a1
1s lose-store mail-1 for=17s
26s lose-store mail-1 for=17s
51s lose-store mail-1 for=17s
76s lose-store mail-1 for=17s
101s lose-store mail-1 for=17s
126s lose-store mail-1 for=17s
151s lose-store mail-1 for=17s
176s lose-store mail-1 for=17s
201s lose-store mail-1 for=17s
226s lose-store mail-1 for=17s
251s lose-store mail-1 for=17s
276s lose-store mail-1 for=17s
301s lose-store mail-1 for=17s
326s lose-store mail-1 for=17s
351s lose-store mail-1 for=17s
376s lose-store mail-1 for=17s
401s lose-store mail-1 for=17s
426s lose-store mail-1 for=17s
451s lose-store mail-1 for=17s
476s lose-store mail-1 for=17s
501s lose-store mail-1 for=17s
526s lose-store mail-1 for=17s
551s lose-store mail-1 for=17s
576s lose-store mail-1 for=17s
601s lose-store mail-1 for=17s
626s lose-store mail-1 for=17s
651s lose-store mail-1 for=17s
760s idle mail-1 for=1s
expect incidents 1
expect recovery 26
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
