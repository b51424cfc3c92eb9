# The store of the only node fails four times. That is one incident, and status is right after each recovery.
# From the third failure on, the node is unsteady, so the fault no longer ends.
cluster imap seed=1 round-trip=200
host mail-1 region=a zone=a1
1s lose-store mail-1 for=8s
25s lose-store mail-1 for=8s
60s lose-store mail-1 for=8s
95s lose-store mail-1 for=8s
expect reason AGENT_WARNS mail-1 from=95s until=105s
expect never failures imap list from=110s
expect never effect EFFECT_UNSERVED from=112s
expect never status floor-broken from=112s
expect incidents 1
expect recovery 2
-- t1 --
name: t1
pools: [{name: all, services: [imap], all: true}]
