name: bad
pools:
  - {name: imap, services: [imap], count: 2, where: {egress: ~}}
