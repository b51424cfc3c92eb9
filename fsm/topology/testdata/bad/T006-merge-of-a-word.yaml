name: bad
pools:
  - {<<: imap, name: imap, services: [imap], count: 2}
