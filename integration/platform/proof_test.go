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
	"roster/integration/rig/platform"
	"roster/integration/rig/require"
	"roster/integration/rig/testmail"
	"roster/proto/reasons"
)

const (
	// breaksSessions passes `doveconf -n`. Dovecot then greets and passes sessions on, but each IMAP session of its
	// own users fails after the login.
	breaksSessions  = `printf 'protocol imap {\n mail_plugins = quota missing\n}\n' >/etc/dovecot/change.conf; ` + reloadsDovecot
	repairsSessions = `: >/etc/dovecot/change.conf; ` + reloadsDovecot
	reloadsDovecot  = `doveconf -n >/dev/null; if [ -e /run/dovecot/master.pid ]; then doveadm reload; fi`
	readsChange     = "echo '!include_try change.conf' >>/etc/dovecot/dovecot.conf\n"

	loginEvery = time.Second / 2
)

// A careful operator tries a bad config on the spare first, and then on the pool. The first drain starts the spare.
func TestAChangeIsProvenOnItsNode(t *testing.T) {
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
			options := platform.Options{Hosts: 3, Configure: readsChange}
			if c.users {
				options.Configure += forUsers
			}
			p := boot(t, options)
			if p == nil {
				return
			}
			spare := p.serveBesideASpare(c.users)
			if c.verifier {
				p.startVerifier()
			}
			if c.verifier && c.users {
				p.visitsEndNoSession()
			}
			if c.verifier {
				p.badChangeFailsNoLogin(spare)
			} else {
				p.badChangeFailsFewLogins(spare)
			}
			p.repair(spare)
			if c.users == c.verifier { // the other two cases would add minutes, and no further rule
				p.maintainCalmly()
			}
		})
	}
}

// serveBesideASpare gives all services to two hosts, and returns the third.
func (p *fixture) serveBesideASpare(users bool) string {
	pool := "count: 2, services: [imap, smtp-inbound, submission, smtp-outbound]"
	if users {
		p.turnUsersOn()
		pool = "count: 2, services: [imap, pop3, managesieve, smtp-inbound, submission, smtp-outbound], users: by-name"
	} else {
		p.Adopt()
		p.Serve()
	}
	p.Balance()
	p.applyModel("spare", pool)
	serving := p.Settled(2*platform.Bound, "spare").Services["imap"].Nodes
	p.Balancer.Await("imap", serving...)
	cluster.Until(p.T, platform.Bound, "status is OK", p.StatusOK)
	return slices.DeleteFunc(p.Names(), func(name string) bool { return slices.Contains(serving, name) })[0]
}

// visitsEndNoSession keeps sessions open until the test account has been at each owner.
func (p *fixture) visitsEndNoSession() {
	t, began, users := p.T, time.Now(), p.startLogins()
	var sessions []*testmail.IMAP
	for range 8 {
		s, err := p.Client().Login(p.NextUser(), accounts.Password)
		p.Must(err)
		defer func() { _ = s.Close() }()
		sessions = append(sessions, s)
	}
	await.Within(t, 2*platform.Bound, time.Second, "a round has passed at both owners", func() error {
		for _, s := range sessions {
			p.Must(errors.Join(s.SetDeadline(time.Now().Add(platform.Bound)), s.Select()))
		}
		p.Must(p.StatusOK())
		owners := p.passedOwners()
		return unless(len(owners) == 2, fmt.Sprint("it has passed at ", owners))
	})
	t.Logf("both owners were tested after %.0f s, and %d sessions go on", time.Since(began).Seconds(), len(sessions))
	users.wantNoFailure("during the visits")
}

// passedOwners returns the nodes at which a round has passed while they had the test account.
func (p *fixture) passedOwners() []string {
	var list struct {
		Verifiers []struct {
			Paths []struct {
				Last        verifyResult
				OwnPassTime any `json:"own_pass_time"`
			}
		}
	}
	p.Must(p.JSON(&list, "verify", "list"))
	var nodes []string
	for _, path := range list.Verifiers[0].Paths {
		if path.Last.Service == "imap" && path.OwnPassTime != nil && !slices.Contains(nodes, path.Last.Node) {
			nodes = append(nodes, path.Last.Node)
		}
	}
	return nodes
}

func (p *fixture) badChangeFailsNoLogin(spare string) {
	users := p.startLogins()
	p.rollOutBadChange(spare)
	users.wantNoFailure("during the bad change")
}

func (p *fixture) badChangeFailsFewLogins(spare string) {
	t := p.T
	asked := p.CLI("maintenance", "run", "--nodes", spare, "--", "true")
	if asked.Code == 0 || !strings.Contains(asked.String(), "roster verify enable") || !strings.Contains(asked.Stderr, "add --yes") {
		t.Errorf("without a test account, a maintenance must say so, and ask: %s", asked)
	}
	users := p.startLogins()
	p.rollOutBadChange(spare)
	p.staysNotOK(spare) // only real clients can show a repair, so a few try the node after each pause
	all := users.stop()
	t.Logf("during the bad change, %s", all)
	if failed := len(all.failed()); failed == 0 || failed > len(all)/5 {
		t.Errorf("%d of %d logins have failed", failed, len(all))
	}
}

// rollOutBadChange changes the spare, and then begins with the pool. The change must reach no other host.
func (p *fixture) rollOutBadChange(spare string) {
	t, began := p.T, time.Now()
	list := filepath.Join(p.Shared, "changed")
	work := []string{"--", p.SSH(), "{node}", fmt.Sprintf(`echo "$NAME" >>%s; %s`, list, breaksSessions)}
	p.maintain("spare", append([]string{"--nodes", spare, "--bake", "1s"}, work...), nil)

	run := p.Background("pool", append([]string{"maintenance", "run", "--yes", "--nodes", "pool:pool-1"}, work...)...)
	await.Within(t, 2*platform.Bound, time.Second, "the maintenance is held", func() error {
		status, err := p.Status()
		p.Must(err)
		isHeld := status.Sentences.Include(reasons.ProofFailed, spare) || status.Sentences.Include(reasons.EvidenceHolds, spare)
		return unless(isHeld || !run.Running(), run.Output())
	})
	t.Logf("the maintenance is held after %.0f s:\n%s", time.Since(began).Seconds(), run.Output())
	p.staysNotOK(spare)
	changed, err := os.ReadFile(list)
	p.Must(err)
	if hosts := strings.Fields(string(changed)); len(hosts) != 1 || run.ExitCode() == 0 {
		t.Errorf("the change has reached %v, and the maintenance exits with %d", hosts, run.ExitCode())
	}
}

// staysNotOK watches status for longer than the first pause after failed sessions.
func (p *fixture) staysNotOK(broken string) {
	for began := time.Now(); time.Since(began) < 45*time.Second; time.Sleep(time.Second) { // the pace of the looks
		status, err := p.Status()
		p.Must(err)
		if status.State == "ok" || !strings.Contains(status.Sentences.String(), broken) {
			p.T.Errorf("%s is broken, and status says:\n%s", broken, p.CLI("status"))
			return
		}
	}
	p.T.Log(p.CLI("status"))
}

// repair ends the held maintenance, and takes the change back.
func (p *fixture) repair(spare string) {
	users := p.startLogins()
	p.Order(platform.Bound, "maintenance", "abort")
	p.maintain("repair", []string{"--nodes", spare, "--bake", "1s", "--", p.SSH(), "{node}", repairsSessions}, nil)
	cluster.Until(p.T, platform.Bound, "status is OK", p.StatusOK)
	users.wantNoFailure("during the repair")
}

// maintainCalmly runs a maintenance of all hosts that harms nothing.
func (p *fixture) maintainCalmly() {
	users := p.startLogins()
	p.maintain("good", []string{"--bake", "10s", "--", p.SSH(), "{node}", reloadsDovecot}, func(status *cluster.Status) {
		for _, alarm := range []string{reasons.VerifyFails, reasons.NodeFailsTest, reasons.ProofFailed} {
			if status.Sentences.Include(alarm) {
				p.T.Errorf("a false alarm: %s", status.Sentences)
			}
		}
	})
	cluster.Until(p.T, platform.Bound, "status is OK", p.StatusOK)
	users.wantNoFailure("during the good maintenance")
}

// maintain runs a maintenance that must succeed. watch may be nil.
func (p *fixture) maintain(name string, args []string, watch func(*cluster.Status)) {
	t, began := p.T, time.Now()
	run := p.Background(name, append([]string{"maintenance", "run", "--yes"}, args...)...)
	await.Within(t, 4*platform.Bound, time.Second, "the maintenance ends", func() error {
		status, err := p.Status()
		p.Must(err)
		if watch != nil {
			watch(status)
		}
		return unless(!run.Running(), status.Sentences.String())
	})
	t.Logf("the maintenance %q took %.0f s:\n%s", name, time.Since(began).Seconds(), run.Output())
	if run.ExitCode() != 0 {
		t.FailNow()
	}
}

// logins are users who open their inboxes through the balancer at an even pace.
type logins struct {
	t *testing.T
	// stop waits for the sessions that have begun, and returns all.
	stop func() attempts
}

type attempt struct {
	began time.Time
	err   error
}

// attempts are in the order of their beginnings.
type attempts []*attempt

func (p *fixture) startLogins() logins {
	var all attempts
	var running sync.WaitGroup
	stopped := make(chan struct{})
	running.Go(func() {
		for {
			a := &attempt{began: time.Now()}
			all = append(all, a)
			running.Go(func() { a.err = p.Client().Read(p.NextUser()) })
			select {
			case <-stopped:
				return
			case <-time.After(loginEvery):
			}
		}
	})
	l := logins{t: p.T, stop: sync.OnceValue(func() attempts {
		close(stopped)
		running.Wait()
		return all
	})}
	p.T.Cleanup(func() { l.stop() })
	return l
}

func (l logins) wantNoFailure(when string) {
	l.t.Helper()
	all := l.stop()
	if l.t.Logf("%s, %s", when, all); len(all.failed()) > 0 {
		l.t.Fail()
	}
}

func (all attempts) failed() attempts {
	return slices.DeleteFunc(slices.Clone(all), func(a *attempt) bool { return a.err == nil })
}

func (all attempts) String() string {
	failed := all.failed()
	text := fmt.Sprintf("%d of %d logins have failed", len(failed), len(all))
	if len(failed) > 0 {
		text += fmt.Sprintf(", within %.0f s:", failed[len(failed)-1].began.Sub(failed[0].began).Seconds())
	}
	for _, a := range failed {
		text += fmt.Sprintf("\n%s %v", a.began.Format(time.TimeOnly), a.err)
	}
	return text
}
