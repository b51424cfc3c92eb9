package platform

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"roster/integration/rig/accounts"
	"roster/integration/rig/await"
	"roster/integration/rig/cluster"
	"roster/integration/rig/platform"
	"roster/integration/rig/require"
	"roster/proto/reasons"
)

// Both changes pass `doveconf -n`. After the first, Dovecot greets and passes sessions on, but each IMAP
// session of its own users fails after the login. After the second, it does not start.
const (
	breaksSessions = `printf 'protocol imap {\n mail_plugins = quota missing\n}\n' >>/etc/dovecot/dovecot.conf; doveconf -n >/dev/null && doveadm reload`
	breaksStart    = `echo 'listen = 192.0.2.1' >>/etc/dovecot/dovecot.conf; doveconf -n >/dev/null && doveadm stop`
)

func TestAChangeIsProvenOnItsNode(t *testing.T) {
	require.Slow(t)
	t.Run("users", func(t *testing.T) { proveWithUsers(t, cluster.Binary(t)) })
	t.Run("spare", func(t *testing.T) {
		if p := start(t, platform.Options{Hosts: 3}); p != nil {
			p.proveWithASpare()
		}
	})
}

func proveWithUsers(t *testing.T, verifier string) {
	p := boot(t, platform.Options{Hosts: 3, Configure: forUsers})
	if p == nil {
		return
	}
	p.turnUsersOn()
	p.Balance()
	watch := p.BackgroundOf(verifier, "verifier", p.verifyCommand(accounts.Password, "--watch", "--name", "outside")...)
	await.True(t, platform.Bound, "a round has passed", func() bool { return strings.Contains(watch.Output(), "state=OK") })
	p.maintainCalmly()

	mostGroups := 0
	first := p.stopsAtTheFirstHost(breaksSessions, func(changed string) {
		mostGroups = max(mostGroups, p.groupsOf(changed))
	})
	if mostGroups != 1 {
		t.Errorf("%s had %d groups of users after its work", first, mostGroups)
	}
}

func (p *fixture) proveWithASpare() {
	watch := p.watchMail()
	p.applyModel("spare", "count: 2, services: [imap]", "shared: true, all: true, "+transfer)
	p.Settled(platform.Bound, "spare")
	p.maintainCalmly()

	first := p.stopsAtTheFirstHost(breaksSessions, func(string) {})

	// Without a verifier, a daemon that does not start is found too. The first host is still drained, so it goes first.
	watch.Stop()
	p.Order(platform.Bound, "verify", "forget", "outside")
	p.Order(platform.Bound, "maintenance", "abort")
	if again := p.stopsAtTheFirstHost(breaksStart, func(string) {}); again != first {
		p.T.Errorf("the second maintenance began with %s, and the first with %s", again, first)
	}
}

// maintainCalmly runs a maintenance that harms nothing, while a client works through the balancer.
func (p *fixture) maintainCalmly() {
	t, began := p.T, time.Now()
	run := p.Background("good", "maintenance", "run", "--yes", "--bake", "1s", "--", "true")
	rounds := 0
	await.Within(t, 6*platform.Bound, time.Second, "the maintenance ends", func() error {
		rounds++
		if err := p.Client().Read(p.NextUser()); err != nil {
			t.Errorf("a client fails: %v", err)
		}
		status, err := p.Status()
		p.Must(err)
		if status.Sentences.Include(reasons.VerifyFails) {
			t.Errorf("a false alarm: %s", status.Sentences)
		}
		if run.Running() {
			return fmt.Errorf("%s", status.Sentences)
		}
		return nil
	})
	t.Logf("a good maintenance took %.0f s, beside %d sessions:\n%s", time.Since(began).Seconds(), rounds, run.Output())
	if run.ExitCode() != 0 {
		t.FailNow()
	}
	cluster.Until(t, 2*platform.Bound, "status is OK", p.StatusOK)
}

// stopsAtTheFirstHost rolls a bad change out, and returns the only host that it has reached. It calls
// watch for that host several times a second.
func (p *fixture) stopsAtTheFirstHost(change string, watch func(changed string)) string {
	t, began := p.T, time.Now()
	list := filepath.Join(p.Shared, fmt.Sprint("changed-", began.Unix()))
	changed := func() []string {
		text, _ := os.ReadFile(list) // it is missing before the first command
		return strings.Fields(string(text))
	}
	work := fmt.Sprintf(`echo "$NAME" >>%s; %s`, list, change)
	run := p.Background(filepath.Base(list), "maintenance", "run", "--yes", "--bake", "1s", "--", p.SSH(), "{node}", work)
	await.Within(t, 4*platform.Bound, time.Second/2, "the maintenance ends", func() error {
		if hosts := changed(); len(hosts) > 0 {
			watch(hosts[0])
		}
		if run.Running() {
			return fmt.Errorf("%s", run.Output())
		}
		return nil
	})
	status, err := p.Status()
	p.Must(err)
	t.Logf("after %.0f s:\n%s\n%s", time.Since(began).Seconds(), run.Output(), p.CLI("status"))
	if len(changed()) != 1 || run.ExitCode() == 0 || !status.Sentences.Include(reasons.MaintenanceStopped) {
		t.Fatalf("the maintenance has changed %v, and exits with %d. Status says: %s", changed(), run.ExitCode(), status.Sentences)
	}
	await.Within(t, platform.Bound, time.Second, "the balancer's clients work", p.balancedClientsWork)
	return changed()[0]
}

// groupsOf returns how many groups of users a node has.
func (p *fixture) groupsOf(id string) int {
	type node struct {
		ID     string
		Groups int `json:"user_groups"`
	}
	var list struct{ Nodes []node }
	p.Must(p.JSON(&list, "node", "list"))
	return list.Nodes[slices.IndexFunc(list.Nodes, func(n node) bool { return n.ID == id })].Groups
}
