# One node reaches no receiver, and later another one tries nothing. Status says so, and both keep their clients.
cluster smtp-inbound seed=1
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
host mail-3 region=a zone=a1
5s defer-mail mail-1 how=unreachable for=80s
100s defer-mail mail-2 how=untried for=80s
expect reason MAIL_STALLS mail-1 until=70s
expect always status degraded from=70s until=84s
expect always status ok from=100s until=130s
expect reason MAIL_STALLS mail-2 until=175s
expect never reason MAIL_STALLS mail-3
expect always working smtp-inbound 3
-- t1 --
name: t1
pools: [{name: mx, services: [smtp-inbound], all: true}]
services: [{name: smtp-inbound, drain_timeout: 5s}]
