# One of two balancers stops. Status says so within seconds, and does not call it an outage.
cluster imap seed=1 outside=yes
host mail-1 region=a zone=a1
host mail-2 region=a zone=a1
20s stop-balancer for=40s
expect reason BALANCER_FAILS until=26s
expect always status degraded from=27s until=58s
expect never status floor-broken from=10s
expect incident * BALANCER_FAILS EFFECT_SERVED
-- t1 --
{name: t1, pools: [{name: mail, services: [imap], all: true}]}
