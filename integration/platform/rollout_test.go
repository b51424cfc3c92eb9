package platform

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"roster/integration/rig/accounts"
	"roster/integration/rig/await"
	"roster/integration/rig/cluster"
	"roster/integration/rig/manual"
	"roster/integration/rig/platform"
	"roster/integration/rig/require"
	"roster/integration/rig/site"
	"roster/integration/rig/testmail"
	"roster/proto/reasons"
)

const (
	goodDovecot = "login_greeting = changed\n"
	// badDovecot is the config of breaksSessions. No check notices it.
	badDovecot = "protocol imap {\n mail_plugins = quota missing\n}\n"
)

// The manual's recipe changes five hosts that serve.
func TestAConfigIsRolledOutWithoutADrain(t *testing.T) {
	require.Slow(t)
	for _, c := range []struct {
		name            string
		users, verifier bool
	}{
		{"users-and-verifier", true, true},
		{"only-verifier", false, true},
		{"only-users", true, false},
		{"neither", false, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			options := platform.Options{Hosts: 5, Configure: readsChange + keepsSessions + "\n"}
			if c.users {
				options.Configure += forUsers
			}
			p := boot(t, options)
			if p == nil {
				return
			}
			if c.users {
				p.turnUsersOn()
			} else {
				p.Adopt()
				p.Serve()
			}
			p.Balance()
			if c.verifier {
				p.startVerifier()
			}
			p.keepMailFlowing()
			users := p.startLogins()
			sessions := p.openSessions(15)

			p.goodConfigReachesAllHosts()
			p.Must(stillWork(sessions))
			t.Logf("%d sessions go on, and %s", len(sessions), users.stop())

			users = p.startLogins()
			p.badConfigIsUndoneOnTheFirstHost()
			t.Logf("during the bad change, %s", users.stop())
			p.eventsNameOnlyTheProgram()
		})
	}
}

// keepMailFlowing lets a message arrive and leave each second, until the test ends.
func (p *fixture) keepMailFlowing() {
	var running sync.WaitGroup
	p.T.Cleanup(running.Wait)
	running.Go(func() {
		for {
			// These clients only give the nodes something to prove themselves with.
			running.Go(func() { _ = p.Client().HandIn(p.NewMessage(platform.Far, p.NextUser())) })
			running.Go(func() { _ = p.Client().Submit(p.NewMessage(p.NextUser(), platform.Far)) })
			select {
			case <-p.T.Context().Done():
				return
			case <-time.After(time.Second):
			}
		}
	})
}

// openSessions opens as many sessions on each host. They do not pass the balancer, which would send the few short
// logins of this test only to the hosts with the fewest sessions.
func (p *fixture) openSessions(count int) (all []*testmail.IMAP) {
	for i := range count {
		s, err := p.ClientOf(p.Hosts[i%len(p.Hosts)].Net.Address).Login(p.NextUser(), accounts.Password)
		p.Must(err)
		p.T.Cleanup(func() { _ = s.Close() })
		all = append(all, s)
	}
	p.Must(stillWork(all))
	return all
}

func stillWork(sessions []*testmail.IMAP) (err error) {
	for _, s := range sessions {
		err = errors.Join(err, s.SetDeadline(time.Now().Add(platform.Bound)), s.Select())
	}
	return err
}

// rollOutConfig runs the manual's recipe with two versions of Dovecot's file, and returns the ended command.
func (p *fixture) rollOutConfig(name, old, next string) *cluster.Process {
	t, folder := p.T, filepath.Join(p.Shared, "config")
	for version, text := range map[string]string{"old": old, "new": next} {
		p.Must(os.MkdirAll(filepath.Join(folder, version, "dovecot"), 0o755))
		p.Must(os.WriteFile(filepath.Join(folder, version, "dovecot", "change.conf"), []byte(text), 0o644))
	}
	recipe := manual.Read(t, "../..", "docs/operate/maintenance.md").Section(t, "Roll out a config").Blocks[0].Text
	recipe = strings.NewReplacer("/srv/config", folder, "ssh ", p.SSH()+" ", "--no-drain", "--no-drain --yes").Replace(recipe)
	args := strings.Split(strings.TrimSpace(site.Exec(t, "sh", "-c", `roster() { printf '%s\n' "$@"; }; `+recipe)), "\n")

	began, run := time.Now(), p.Background(name, args...)
	await.True(t, 4*platform.Bound, "the maintenance ends", func() bool { return !run.Running() })
	t.Logf("the %s config took %.0f s:\n%s", name, time.Since(began).Seconds(), run.Output())
	return run
}

func (p *fixture) goodConfigReachesAllHosts() {
	if run := p.rollOutConfig("good", "", goodDovecot); run.ExitCode() != 0 {
		p.T.Fatalf("it exits with %d:\n%s", run.ExitCode(), p.CLI("status"))
	}
	p.allRun(goodDovecot)
}

func (p *fixture) allRun(config string) {
	for _, h := range p.Hosts {
		if text := h.Sh("cat /etc/dovecot/change.conf"); text != config {
			p.T.Errorf("%s has %q", h.Name, text)
		}
	}
}

func (p *fixture) badConfigIsUndoneOnTheFirstHost() {
	t := p.T
	run := p.rollOutConfig("bad", goodDovecot, badDovecot)
	var answer struct {
		Maintenance struct {
			State string
			Nodes []struct {
				Phase   string
				Failure struct{ Code string }
			}
		}
	}
	p.Must(p.JSON(&answer, "maintenance", "status"))
	m := answer.Maintenance
	if run.ExitCode() != 5 || m.State != "stopped" || m.Nodes[0].Failure.Code != reasons.WorkUndone {
		t.Errorf("it exits with %d, and the maintenance is %+v", run.ExitCode(), m)
	}
	for _, n := range m.Nodes[1:] {
		if n.Phase != "pending" {
			t.Errorf("a further node is %s", n.Phase)
		}
	}
	p.allRun(goodDovecot)
	t.Log(p.CLI("status"))
	for range 20 {
		p.Must(p.Client().Read(p.NextUser()))
	}
	p.Order(platform.Bound, "maintenance", "abort")
	cluster.Until(t, platform.Bound, "status is OK", p.StatusOK)
}

func (p *fixture) eventsNameOnlyTheProgram() {
	var list struct {
		Events []struct {
			Kind, Actor string
			Message     struct{ Args map[string]string }
		}
	}
	args := []string{"event", "list", "--limit", "5000"}
	p.Must(p.JSON(&list, args...))
	var kinds []string
	for _, e := range list.Events {
		kinds = append(kinds, e.Kind)
		if e.Kind == "maintenance.started" && (e.Actor == "" || e.Message.Args["program"] != "ssh") {
			p.T.Errorf("the start is recorded as %+v", e)
		}
	}
	if !slices.Contains(kinds, "maintenance.started") || !slices.Contains(kinds, "maintenance.undo") || slices.Contains(kinds, "node.drain") {
		p.T.Errorf("the events are %v", slices.Compact(kinds))
	}
	if text := p.CLI(append(args, "-o", "json")...).Stdout; strings.Contains(text, fmt.Sprint(p.Shared, "/config")) {
		p.T.Errorf("an event has the arguments of the command:\n%s", text)
	}
}
