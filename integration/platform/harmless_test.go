package platform

import (
	"errors"
	"regexp"
	"strings"
	"testing"
	"time"

	"roster/integration/rig/await"
	"roster/integration/rig/cluster"
	"roster/integration/rig/platform"
	"roster/integration/rig/require"
	"roster/internal/health"
)

// Postfix refuses all mail for a minute if it notices a restart of its SQL server. An idle one does not.
func TestOnAQuietNightARestartOfTheDatabaseRefusesNoMail(t *testing.T) {
	require.Slow(t)
	t.Parallel() // it waits most of the time
	p := start(t, platform.Options{Directory: platform.MariaDB})
	if p == nil {
		return
	}
	time.Sleep(80 * time.Second) // the night: Postfix closes a connection that was idle for a minute
	for _, h := range p.Hosts {
		h.Sh("postfix reload") // new processes have no cache, as after each hundredth connection
	}
	time.Sleep(10 * time.Second) // each check runs within it

	p.Database().Stop()
	cluster.Until(t, platform.Bound, "status is not OK", func() error { return unless(p.StatusOK() != nil, "it is OK") })
	time.Sleep(15 * time.Second) // the restart: each check runs twice within it
	p.Database().Start()
	cluster.Until(t, platform.Bound, "Dovecot finds its users again", func() error {
		_, first := p.Hosts[0].Try("doveadm user " + p.NextUser())
		_, second := p.Hosts[1].Try("doveadm user " + p.NextUser())
		return errors.Join(first, second)
	})
	for range 3 {
		for _, h := range p.Hosts {
			if err := p.ClientOf(h.Net.Address).From(h).HandIn(p.NewMessage(platform.Far, p.NextUser())); err != nil {
				t.Errorf("%s: %v", h.Name, err)
			}
		}
	}
	cluster.Until(t, platform.Bound, "status is OK", p.StatusOK)
}

// failsTheChecks makes both daemons fail for what only their checks ask: the null sender, and an unknown user.
const failsTheChecks = `postconf 'smtpd_sender_restrictions=check_sender_access inline:{{<> = 451 4.3.0 lookup failure}}'
postconf -X smtpd_recipient_restrictions
printf 'userdb {\n driver = passwd-file\n args = /etc/dovecot/removed\n}\n' >>/etc/dovecot/local.conf`

func TestAPartThatFailsFromTheStartBesideWorkingClientsIsOnlyANote(t *testing.T) {
	require.Long(t)
	t.Parallel()
	p := boot(t, platform.Options{Hosts: 1, Configure: failsTheChecks})
	if p == nil {
		return
	}
	h := p.Hosts[0]
	p.Adopt()
	topology := "name: platform\npools: [{name: mail, all: true, services: [smtp-outbound, " + strings.Join(platform.Services(), ", ") + "]}]\n"
	p.Order(platform.Bound, "topology", "apply", "--yes", "-f", p.File("platform.yaml", topology))
	p.Order(platform.Bound, "node", "activate", h.Name)
	p.Settled(platform.Bound, "platform")
	cluster.Until(t, platform.Bound, "without clients, status is not OK", func() error { return unless(p.StatusOK() != nil, "it is OK") })

	hasNote := func() error {
		node := p.CLI("node", "get", h.Name, "-o", "json").String()
		return errors.Join(p.StatusOK(), unless(strings.Contains(node, health.WarnAddedPart), "it has no note"))
	}
	await.Within(t, platform.Bound, time.Second, "with clients, status has only a note", func() error {
		p.Must(p.ClientOf(h.Net.Address).Work())
		return hasNote()
	})
	h.Sh(`"$ROSTER" agent check`)
	h.Agent.Stop()
	h.Agent.Start()
	time.Sleep(10 * time.Second) // each check runs within it, and no client
	cluster.Until(t, platform.Bound, "a new agent needs no client for that", hasNote)
}

// containerEngine stands in for docker. Its one container has its own processes and mounts, and the host's network.
const containerEngine = `cat >/run/docker <<'END'
#!/bin/bash
master=$(pgrep -x master)
case $1 in
start) [ -n "$master" ] || setsid -f unshare -m -p -f --mount-proc sh -c 'postfix start; sleep infinity' >/dev/null 2>&1 ;;
stop) nsenter -t "$master" -m -p postfix stop ;;
inspect) if [ -n "$master" ]; then echo true; else echo false; fi ;;
exec) folder=/; if [ "$2" = -w ]; then folder=$3; shift 2; fi; exec nsenter -t "$master" -m -p --wdns="$folder" "${@:3}" ;;
esac
END
chmod +x /run/docker
postfix stop; while pgrep -x master; do sleep 0.1; done; /run/docker start; until pgrep -x qmgr; do sleep 0.1; done`

var entryInComment = regexp.MustCompile(`(?m)^ *# (- name: postfix\n(?: *#   .*\n)+)`)

func TestTheEntryThatTheJoinWritesForAPostfixInAContainerWorks(t *testing.T) {
	require.Long(t)
	t.Parallel()
	p := boot(t, platform.Options{Hosts: 1})
	if p == nil {
		return
	}
	h := p.Hosts[0]
	h.Sh(containerEngine)
	p.Adopt()
	h.Agent.Stop()
	config := h.Sh("cat /etc/roster/agent.yaml")
	found := entryInComment.FindStringSubmatch(config)
	if found == nil {
		t.Fatalf("the config has no entry for Postfix:\n%s", config)
	}
	entry := "  " + regexp.MustCompile(`(?m)^ *# `).ReplaceAllString(found[1], "  ")
	entry = strings.NewReplacer("docker", "/run/docker", "CONTAINER", "mx", "ADDRESS", h.Net.Address, "USER@DOMAIN", p.NextUser()).Replace(entry)
	h.Sh("cat >/etc/roster/agent.yaml <<'END'\n" + strings.Replace(config, "\ndaemons:\n", "\ndaemons:\n"+entry, 1) + "\nEND")
	h.Sh(`"$ROSTER" agent check`)
	h.Agent.Start()
	p.Serve()
	client := p.ClientOf(h.Net.Address)
	p.Must(client.Work())

	p.Must(client.Submit(p.NewMessage(p.NextUser(), platform.Unreachable)))
	cluster.Until(t, platform.Bound, "the queue has one message", func() error {
		list := p.CLI("queue", "list", "-o", "json").String()
		return unless(strings.Contains(list, "dead.test"), list)
	})
	platform.MilterDead(h)
	cluster.Until(t, platform.Bound, "without its milter, status is not OK", func() error { return unless(p.StatusOK() != nil, "it is OK") })
}
