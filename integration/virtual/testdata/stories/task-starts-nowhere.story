# A task crashes, and starts on no node. Its work waits, and no client fails.
cluster imap housekeeping seed=1 round-trip=200
host mail-1 region=a zone=a1
host mail-2 region=a zone=a2
host mail-3 region=b zone=b1
host mail-4 region=b zone=b2
1s break-starts mail-1 mail-2 mail-3 mail-4 service=housekeeping how=crash-and-exit for=40s
expect effect EFFECT_TASK_WAITS
expect never effect EFFECT_UNSERVED
expect never incident fault * EFFECT_UNSERVED
-- t1 --
name: t1
pools:
  - {name: mail, services: [imap], nodes: [mail-1, mail-2, mail-3], all: true}
  - {name: index, services: [housekeeping], nodes: [mail-4], all: true}
