name: bad
pools:
  - {name: imap, services: *both, count: 2}
