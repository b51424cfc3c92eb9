// Package figures tests what real agents measure at real daemons behind HAProxy.
package figures

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"roster/integration/rig/cluster"
	"roster/integration/rig/haproxy"
	"roster/integration/rig/loopback"
	"roster/integration/rig/require"
	"roster/integration/rig/testmail"
	"roster/proto/reasons"
	filev1 "roster/proto/roster/file/v1"
)

const bound = 2 * time.Minute

func TestMain(m *testing.M) { cluster.Main(m) }

func TestClientsCountAndChecksDoNot(t *testing.T) {
	require.Long(t)
	require.Daemons(t)
	require.HAProxy(t)
	c := cluster.New(t, cluster.Options{Members: 1})
	mail := cluster.Mailhost(t, loopback.Dir(t), "mail-1", "a", "a1")
	imap, smtp := loopback.Host+":"+strconv.Itoa(mail.Services[0].Port), loopback.Host+":"+strconv.Itoa(mail.Services[1].Port)
	dovecot, number := mail.Services[0].Daemon.Config(), c.File("number", "a warning\n12.5\n")
	dovecot.Services[0].Metrics = []*filev1.MetricConfig{{Name: "logins", Command: []string{"cat", number}}}
	mail.Services, mail.Daemons = mail.Services[1:], []*filev1.DaemonConfig{dovecot}
	agents := c.StartAgents(bound, mail, cluster.Builtin(t, "plain-1", "a", "a1", "pop3"), cluster.Builtin(t, "plain-2", "a", "a1", "pop3"))
	c.CLI("topology", "apply", "--yes", "-f", c.File("t.yaml", `name: t
pools:
  - {name: mail, services: [imap, smtp-inbound], count: 1}
  - {name: pop, services: [pop3], scale: {metric: logins, target: 10, min: 2, max: 2}}
`)).OK(t)
	c.Settled(bound, "t")

	front := []string{loopback.FreeAddress(t), loopback.FreeAddress(t), loopback.FreeAddress(t), loopback.FreeAddress(t)}
	pop := loopback.Host + ":" + strconv.Itoa(agents[1].Node.Services[0].Port)
	proxy := haproxy.Start(t,
		haproxy.Service{Name: "imap", Address: front[0], Servers: map[string]string{"mail-1": imap}, Check: []string{"option tcp-check", "tcp-check expect string OK"}},
		haproxy.Service{Name: "smtp", Address: front[1], Servers: map[string]string{"mail-1": smtp}},
		haproxy.Service{Name: "helo", Address: front[2], Servers: map[string]string{"mail-1": smtp}, Check: []string{"option smtpchk", "default-server inter 1s"}},
		haproxy.Service{Name: "pop", Address: front[3], Servers: map[string]string{"plain-1": pop}, ProxyProtocol: true},
	)
	proxy.Await("imap", "mail-1")
	checksBegan := time.Now()
	c.UntilLoad(bound, "an idle node has no clients", func(l *cluster.Load) error {
		if time.Since(checksBegan) < 10*time.Second {
			return errors.New("the figures may be from before the checks")
		}
		return errors.Join(
			l.Within("imap", "sessions", 0, 0), l.Within("imap", "connections", 0, 0), l.Within("imap", "cpu", 0, 100), l.Within("imap", "logins", 12.5, 12.5),
			l.Within("smtp-inbound", "sessions", 0, 0), l.Within("smtp-inbound", "connections", 0, 0), l.Within("smtp-inbound", "queue", 0, 0),
			l.Within("pop3", "connections", 0, 0), l.Unknown("imap", "queue"),
		)
	})

	if err := os.WriteFile(number, []byte("NaN\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for i := range 12 {
		s, err := testmail.Inbox(front[0], fmt.Sprint("user", i))
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = s.Logout() }()
	}
	defer greetOften(t, front[1])()
	c.UntilLoad(bound, "clients count", func(l *cluster.Load) error {
		if len(l.NodesWithoutFigures) > 0 {
			return fmt.Errorf("%v send no figures", l.NodesWithoutFigures)
		}
		return errors.Join(l.Within("imap", "sessions", 12, 12), l.Within("smtp-inbound", "connections", 4, 11),
			l.Within("smtp-inbound", "cpu", 0.01, 100), l.Unknown("imap", "logins"))
	})
	c.Until(bound, "status names both nodes of the pool", func(s *cluster.Status) error {
		if !s.Sentences.Include(reasons.MetricMissing) || s.State != "ok" {
			return errors.New("it does not")
		}
		return nil
	})
	t.Log(c.CLI("top").OK(t).Stdout)
	export := c.CLI("top", "--since", "24h", "-o", "csv").OK(t)
	if !strings.HasPrefix(export.Stdout, "time,service,metric,value\n") || !strings.Contains(export.Stdout, "Z,imap,logins,12.5\n") || export.Stderr == "" {
		t.Errorf("the export: %s", export)
	}
}

// greetOften opens ten SMTP sessions a second, and ends each at once.
func greetOften(t *testing.T, address string) (stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() {
		for every := time.Tick(time.Second / 10); ctx.Err() == nil; <-every {
			if s, err := testmail.Greet(address); err == nil {
				_ = s.Quit()
			}
		}
	})
	return func() { cancel(); running.Wait() }
}
