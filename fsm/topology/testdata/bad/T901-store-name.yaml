name: bad
pools:
  - {name: imap, services: [imap], count: 2}
stores:
  - {where: {region: a}}
  - {name: local, where: {region: a}}
  - {name: nfs-1, where: {region: a}}
  - {name: nfs-1, where: {region: b}}
