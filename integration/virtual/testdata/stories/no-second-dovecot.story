# A Dovecot without `users` gets no stand-in, since it still serves while its agent is away.
cluster imap seed=1 mailboxes=dovecot
host mail-1 region=a zone=a1 store=a
host mail-2 region=a zone=a2 store=a
1s kill-agent mail-1 for=40s
expect event node.down mail-1
expect never working imap 2
expect never host mail-2 imap works
expect always host mail-1 imap works
-- t1 --
{name: t1, pools: [{name: all, services: [imap], count: 1}]}
