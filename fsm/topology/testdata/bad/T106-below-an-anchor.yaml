name: bad
pools:
  - &p {name: imap, services: [imap], count: two}
  - {<<: *p, name: more}
