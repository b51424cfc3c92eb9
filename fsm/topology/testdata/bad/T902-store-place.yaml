name: bad
pools:
  - {name: imap, services: [imap], count: 2}
stores:
  - {name: nfs-1}
  - {name: nfs-2, where: {region: a, rack: r1}}
