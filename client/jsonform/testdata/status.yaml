state: floor_broken
topology:
  name: paired
  revision: 3
  model: ""
settled: false
services:
  imap:
    ready: 1
    floor: 1
    nodes:
      - node-1
    floor_in_force: 1
    wanted: 1
    stand_ins: []
    sessions: null
    queued_messages: null
    slots: null
  smtp-inbound:
    ready: 1
    floor: 2
    nodes:
      - node-2
    floor_in_force: 1
    wanted: 2
    stand_ins: []
    sessions: null
    queued_messages: null
    slots: null
nodes:
  - id: node-1
    region: a
    zone: a1
    state: up
    cordoned: false
    services:
      - imap
    draining: []
    pools:
      - imap
    stand_ins: []
    mode: unspecified
    drained: false
    frozen: false
    being_drained: false
    agent_version: ""
    agent_capability: 0
    queued_messages: 0
    queue_unknown: false
    user_groups: 0
    planned_outage: false
    health: []
  - id: node-2
    region: ""
    zone: ""
    state: down
    cordoned: true
    services: []
    draining: []
    pools: []
    stand_ins: []
    mode: unspecified
    drained: false
    frozen: false
    being_drained: false
    agent_version: ""
    agent_capability: 0
    queued_messages: 0
    queue_unknown: false
    user_groups: 0
    planned_outage: false
    health: []
endpoints:
  ready: 0
  not_ready: 1
  draining: 0
  unknown: 0
members:
  - id: m1
    address: "127.0.0.1:7400"
    leader: true
    name: one
    voter: true
    state: unspecified
    silent_duration: null
    unreached_by: []
    version: ""
    max_schema: 0
    planned_outage: false
sentences:
  - code: SERVICE_NOT_READY
    args:
      node: node-2
    details: []
    text: "not ready: \"connection <refused>\" & silent"
shortages: []
cluster: ""
cluster_id: ""
epoch: 1893553445060
index: 18446744073709551615
term: 7
profile: lan
answered_by: ""
stale: false
age: null
passed_on_to: ""
time: "2030-01-02T03:04:05.06Z"
safe_mode: null
freezes: []
plans: []
rollout: null
survival: null
schema: 0
scaled_pools: []
dns_serial: null
expiring_certificates: []
maintenance: null
planned_work: false
mail_certificate_warnings: 0
offline_user_groups: 0
findings: []
spares: []
verifiers: []
balancers: []
open_items: null
problems: []
