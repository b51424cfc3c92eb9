name: bad
pools:
  - &p {name: imap, services: [*p], count: 2}
