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
	"roster/integration/rig/netns"
	"roster/integration/rig/platform"
	"roster/integration/rig/require"
	"roster/proto/reasons"
)

// watchMail starts a verifier, and waits for its first round.
func (p *fixture) watchMail(more ...string) *cluster.Process {
	p.T.Helper()
	await.Within(p.T, platform.Bound, time.Second, "all works", p.allWorks)
	return p.startVerifier(more...)
}

// startVerifier is like watchMail, also beside a spare.
func (p *fixture) startVerifier(more ...string) *cluster.Process {
	p.T.Helper()
	watch := p.Background("verifier", p.verifyCommand(accounts.Password, append(more, "--watch", "--name", "outside")...)...)
	await.True(p.T, platform.Bound, "a round has passed", func() bool { return strings.Contains(watch.Output(), "state=OK") })
	return watch
}

// failedRounds returns in how many rounds in a row something has failed, for each node.
func (p *fixture) failedRounds() map[string]int {
	var list struct {
		Verifiers []struct {
			Paths []struct {
				Last     verifyResult
				Failures int
			}
		}
	}
	p.Must(p.JSON(&list, "verify", "list"))
	rounds := make(map[string]int)
	for _, path := range list.Verifiers[0].Paths {
		if path.Failures > 0 {
			rounds[path.Last.Node] = max(rounds[path.Last.Node], path.Failures)
		}
	}
	return rounds
}

func TestAVerifierStopsAMaintenanceThatLosesMail(t *testing.T) {
	require.Slow(t)
	for name, change := range unseenFaults {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if p := start(t, platform.Options{}); p != nil {
				rollOutUnseen(t, p, change)
			}
		})
	}
}

func rollOutUnseen(t *testing.T, p *fixture, change string) {
	watch := p.watchMail()
	changed, began := filepath.Join(p.Shared, "changed"), time.Now()
	work := fmt.Sprintf(`echo "$NAME" >>%s; %s`, changed, change)
	run := p.Background("maintenance", "maintenance", "run", "--yes", "--bake", "1s", "--", p.SSH(), "{node}", work)
	await.True(t, 2*platform.Bound, "the maintenance ends", func() bool { return !run.Running() })
	t.Logf("after %.0f s:\n%s\n%s", time.Since(began).Seconds(), run.Output(), watch.Output())

	text, err := os.ReadFile(changed)
	p.Must(err)
	hosts := strings.Fields(string(text))
	if len(hosts) != 1 {
		t.Fatalf("the maintenance has changed %v", hosts)
	}
	status, err := p.Status()
	p.Must(err)
	if run.ExitCode() == 0 || !status.Sentences.Include(reasons.MaintenanceStopped) {
		t.Errorf("the exit code is %d, and status says: %s", run.ExitCode(), status.Sentences)
	}
	if rounds := p.failedRounds(); len(rounds) != 1 || rounds[hosts[0]] != 2 {
		t.Errorf("%s was changed, and the failed rounds were %v", hosts[0], rounds)
	}
	p.Balancer.Await("smtp-inbound", slices.DeleteFunc(p.Names(), func(name string) bool { return name == hosts[0] })...)
}

func TestPlannedWorkBesideAVerifierRaisesNoAlarm(t *testing.T) {
	require.Slow(t)
	p := start(t, platform.Options{Hosts: 3})
	if p == nil {
		return
	}
	defer p.giveProbeMail()()
	watch := p.watchMail("--interval", "1s", "--via", netns.Hub)
	calmUntil := func(what string, done func(*cluster.Status) bool) {
		began := time.Now()
		await.Within(t, 4*platform.Bound, time.Second, what, func() error {
			status, err := p.Status()
			p.Must(err)
			for _, alarm := range []string{reasons.VerifyFails, reasons.VerifierFailing, reasons.VerifierSilent} {
				if status.Sentences.Include(alarm) {
					t.Fatalf("%s\n%s", status.Sentences, watch.Output())
				}
			}
			if !done(status) {
				return fmt.Errorf("%s: %s", status.State, status.Sentences)
			}
			return nil
		})
		t.Logf("%s after %.0f s", what, time.Since(began).Seconds())
	}

	const restart = "if postfix status; then postfix stop; postfix start; fi; doveadm kick '*' || true"
	run := p.Background("maintenance", "maintenance", "run", "--yes", "--bake", "1s", "--", p.SSH(), "{node}", restart)
	calmUntil("the maintenance ends", func(*cluster.Status) bool { return !run.Running() })
	if run.ExitCode() != 0 {
		t.Fatal(run.Output())
	}
	p.applyModel("paired", "count: 1, services: [imap]", "count: 2, "+transfer)
	calmUntil("the model has changed", func(s *cluster.Status) bool { return s.Settled && len(s.Services["imap"].Nodes) == 1 })

	watch.Stop()
	t.Logf("%d messages were delivered; the verifier's log:\n%s", p.countInLogs("postfix", "to=<"+probe), watch.Output())
}
