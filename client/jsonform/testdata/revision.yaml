revision: 2
topology:
  cluster: ""
  name: t
  pools:
    - name: mx
      services:
        - smtp-inbound
      count: 4
      weight: null
      all: null
      scale: null
      where:
        egress:
          - "yes"
          - "no"
        empty: []
      nodes: []
      exclude: []
      spread: []
      priority: 0
      stand_in: false
      shared: false
      min: 0
      users: unspecified
    - name: rest
      services:
        - imap
      count: null
      weight: null
      all: true
      scale: null
      where: {}
      nodes: []
      exclude: []
      spread: []
      priority: 0
      stand_in: null
      shared: false
      min: null
      users: unspecified
  services:
    - name: imap
      floor: 0
      floors: []
      drain_timeout: 1h30m
      requires: {}
      drain_idle: null
      domains: []
      rebalance_sessions: false
  policy:
    max_moving: 25%
    down_after: 1s500ms
    replace_after: null
    return_after: null
    safe_mode_above: null
    safe_mode_max: null
    repair: auto
    rebalance: unknown_9
    rollout: null
    drain_delay: null
  survives: null
  dns: null
  stores: []
source: |
  # kept
  name: t
  pools: []
actor: roster://c/admin/alice
create_time: "2030-01-02T03:04:05.06Z"
index: 12
rollback_of: 0
schema: 0
