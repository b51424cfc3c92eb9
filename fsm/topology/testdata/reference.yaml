# Every key that a topology file has, each with a value that it takes. The
# comment says what the key means where the name does not.

cluster: example-mail             # optional: refused by any other cluster
name: every-key                   # for people

pools:
  # A pool is a named group of nodes that serve the same services. It has exactly
  # one size: count, weight, all or scale.
  - name: mailbox
    services: [imap, jmap]
    count: 4                      # this many nodes
    min: 2                        # fewer are a shortage; default 1
    where:                        # labels that its nodes must have
      region: [eu, us]            # one of these
      disk: ssd
    nodes: ["mb-[1-8]", spare-1]  # only these ids
    exclude: [mb-8]               # never these ids
    spread: [region, zone]        # nodes are spread over these, outer first
    priority: 10                  # filled first in a shortage; default 0
    stand_in: false                   # its nodes are not borrowed; default true
    users: by-name                    # one node for each user of Dovecot
    shared: false
  - name: files
    services: [webdav]
    weight: 2                     # a share of the nodes that counts leave
    where: {region: apac}
  - name: edge
    services: [smtp]              # smtp-inbound and smtp-outbound
    all: true                     # every node that no other pool took
    where: {egress: "yes", region: africa}
  - name: phones
    services: [jmap]
    scale:                        # as many nodes as its load needs
      metric: sessions
      target: 2000                # the load of one node of capacity 100
      min: 2                      # default 1
      max: 6
      shrink_after: 20m           # how long the load must be low; default 10m
  - name: workers
    services: [reports]           # a service of our own, declared below
    count: 2
    shared: true                  # takes no node away from other pools

services:
  - name: imap
    floor: 2                      # the fewest ready nodes; default 1
    drain_timeout: 10m            # the longest drain
    drain_idle: 30s               # a drain ends sessions that are quiet for so long
    floors:                       # further floors
      - {min: 1, per: zone}
      - {min: 2, where: {region: eu}}
  - name: smtp-outbound
    drain_timeout: 1h30m
    requires: {egress: "yes"}     # labels that any node serving it must have
    domains: [example.org]        # a node begins to send only with PTR and SPF
  - name: reports                 # no defaults of its own: drain_timeout is 5m
    drain_idle: 1m
    rebalance_sessions: true      # full nodes end quiet sessions

policy:
  max_moving: 25%                 # of a pool at once
  down_after: 10s                 # silent for so long: down
  replace_after: 5m               # a down node's slot is given away
  return_after: 60s               # a returned node's surplus drains
  drain_delay: 5s                 # how long what drains accepts new sessions
  safe_mode_above: 30%                 # more than this silent: hold
  safe_mode_max: 15m                   # the longest hold
  repair: auto                    # or approve, off
  rebalance: approve              # or auto, off
  rollout:                        # a new topology is tried first
    canary: 1                     # nodes of each pool that go first; default 0
    bake: 10m                     # so long they have to be well
    on_fail: pause                # or revert

# Losses that an apply must not leave unsurvivable.
survives: {nodes: 1, zones: 1, regions: 1, members: 1}

# Where the shared stores are. Each works while one of its places is left.
stores:
  - {name: nfs-1, where: {region: eu, zone: [eu-1, eu-2]}}
  - {name: default, where: {region: [eu, us]}}   # all other stores

# The zone that members publish with --dns-listen.
dns:
  zone: cluster.example.org
  ttl: 3s                         # default 5s
  name_servers: [ns1.example.org, ns2.example.org]   # default: the members
  balancers:                      # published in place of the region's nodes
    eu: [192.0.2.1, "2001:db8::1"]
  services: [imap]                # default: all that have endpoints
  records:
    - {name: _acme-challenge.imap, type: CNAME, value: imap.acme.example.org}
