name: bad
pools:
  - {name: imap, services: [imap], count: 2}
dns:
  zone: cluster.example.org
  services: [imap, imap, jmap]
