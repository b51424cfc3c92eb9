# The work cuts a spare off from its store. It gets no service, and is not done until its check passes.
cluster imap seed=1 idle-check=yes
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
host mail-3 region=a zone=a1
host mail-4 region=a zone=a1
10s maintain mail-3 mail-4 max=1 bake=10s deadline=30s takes=40s
15s lose-store mail-3 for=2m
expect command mail-3 until=20s
expect never event maintenance.node_done until=135s
expect never command mail-4 until=135s
expect command mail-4 from=135s
-- t1 --
{name: t1, pools: [{name: all, services: [imap], count: 2}], services: [{name: imap, drain_timeout: 5s}]}
