name: faults
pools:
  - {name: a, services: [imap], scale: {metric: session, target: 0, min: 3, max: 2}}
  - {name: b, services: [jmap], scale: {metric: cpu, target: 0.6, shrink_after: 1s}}
  - {name: c, services: [webdav], scale: {target: 20, min: 0, max: 3}, min: 2, shared: true}
