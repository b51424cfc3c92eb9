# Neither a verifier nor a balancer raises an alarm during reboots and a change of the topology.
cluster imap smtp-inbound seed=1 outside=yes
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
host mail-3 region=a zone=a1
1s maintain mail-1 mail-2 mail-3 max=1 bake=1s deadline=10s takes=3s how=reboot
3m apply t2
expect event maintenance.done until=3m
expect working imap 1
expect never reason VERIFY_FAILS
expect never reason BALANCER_CANNOT_USE
-- t1 --
name: t1
pools: [{name: mail, services: [imap, smtp-inbound], all: true}]
services: [{name: imap, drain_timeout: 5s}, {name: smtp-inbound, drain_timeout: 5s}]
-- t2 --
name: t2
pools: [{name: mail, services: [imap, smtp-inbound], count: 1}]
services: [{name: imap, drain_timeout: 5s}, {name: smtp-inbound, drain_timeout: 5s}]
