name: bad
pools:
  - {name: imap, services: [imap], count: 2}
dns:
  zone: cluster.example.org
  balancers:
    eu: [lb.example.org, 0.0.0.0, "192.0.2.1:993", 192.0.2.2, 192.0.2.2]
    us: []
