# A host boots and starts slowly, and the store fails meanwhile. The incident does not count from that boot.
cluster imap patient=yes round-trip=200 seed=202
host mail-1 region=a start=15s zone=a1
host mail-2 region=a start=13s zone=a2
host mail-3 region=a start=9s zone=a3
2s kill-host mail-1 for=60s
20s lose-store mail-1 mail-2 mail-3 for=5s
77s lose-store mail-1 mail-2 mail-3 for=9s
expect effect EFFECT_UNSERVED from=77s
-- t1 --
{name: t1, pools: [{name: all, services: [imap], all: true}]}
