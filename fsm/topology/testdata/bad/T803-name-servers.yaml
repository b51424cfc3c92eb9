name: bad
pools:
  - {name: imap, services: [imap], count: 2}
dns:
  zone: cluster.example.org
  name_servers: [ns.cluster.example.org, 192.0.2.1, ns.example.org, NS.example.org.]
