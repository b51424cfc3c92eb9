package endtoend

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"roster/integration/rig/await"
	"roster/integration/rig/cluster"
	"roster/integration/rig/manual"
	"roster/integration/rig/require"
)

// tourBound is the longest wait for the effect of a command.
const tourBound = 3 * time.Minute

// call is a call of ./roster in a page.
type call struct {
	command string
	// shown is the output that the page shows for it, if any.
	shown string
}

var callInPage = regexp.MustCompile(`(?m)(?:^|; )\./roster ([^;#\n]+)`)

// callsOf returns the calls of a page. A block of text is the output of the call before it.
func callsOf(t *testing.T, page string) (calls []call) {
	t.Helper()
	for _, block := range manual.Read(t, "../..", page).Blocks {
		if block.Language == "text" {
			calls[len(calls)-1].shown = block.Text
			continue
		}
		for _, match := range callInPage.FindAllStringSubmatch(block.Text, -1) {
			calls = append(calls, call{command: strings.TrimSpace(match[1])})
		}
	}
	return calls
}

// tourParts returns the commands for the first cluster of the tour, and for the second.
func tourParts(t *testing.T) (first, second []call) {
	t.Helper()
	all := callsOf(t, "docs/start/tour.md")
	at := slices.Index(all, call{command: "dev --model elastic"})
	if at < 0 {
		t.Fatalf("the tour has no second cluster: %q", all)
	}
	return all[:at], all[at:]
}

// effects has, by command, what the page says will follow. The test waits for that where a reader sleeps.
type effects map[string]func(*cluster.Status) error

// followTour types the commands. The first one starts the cluster.
func followTour(t *testing.T, calls []call, expected effects) {
	for command := range expected {
		if !slices.Contains(calls, call{command: command}) {
			t.Fatalf("the tour lacks `roster %s`", command)
		}
	}
	c := cluster.Dev(t, strings.Fields(calls[0].command)[1:]...)
	for _, next := range calls[1:] {
		command, began := next.command, time.Now()
		if command == "verify" {
			verifyPasses(t, c)
		}
		next.run(t, c)
		if effect := expected[command]; effect != nil {
			c.Until(tourBound, "the effect of "+command, effect)
		}
		t.Logf("roster %s: %v", command, time.Since(began).Round(time.Second/10))
	}
}

// run types the command until it prints what the page shows, since the test does not sleep as a reader does.
func (next call) run(t *testing.T, c *cluster.Cluster) {
	t.Helper()
	await.Within(t, tourBound, time.Second, "the output of "+next.command, func() error {
		result := c.Shell(withYes("roster " + next.command))
		result.OK(t)
		return manual.CompareOutput(next.shown, result.String())
	})
}

// withYes answers the question of apply, as a reader does.
func withYes(commands string) string {
	return strings.ReplaceAll(commands, "topology apply ", "topology apply --yes ")
}

// verifyPasses demands that `roster verify` passes without flags, on exactly the ready nodes.
func verifyPasses(t *testing.T, c *cluster.Cluster) {
	t.Helper()
	status, err := c.Status()
	if err != nil {
		t.Fatal(err)
	}
	round, err := c.Verify()
	if err != nil {
		t.Fatal(err)
	}
	round.OK(t)
	for _, service := range []string{"smtp-inbound", "submission", "imap", "pop3", "jmap", "webdav"} {
		ready := slices.Sorted(slices.Values(status.Services[service].Nodes))
		if !slices.Equal(round.Passed(service), ready) {
			t.Errorf("%s is ready on %v, and has passed on %v", service, ready, round.Passed(service))
		}
	}
}

func servedWithout(service string, lost ...string) func(*cluster.Status) error {
	return func(s *cluster.Status) error {
		ready := s.Services[service].Nodes
		hasLost := slices.ContainsFunc(ready, func(node string) bool { return slices.Contains(lost, node) })
		if hasLost || len(ready) == 0 || s.State == "ok" {
			return fmt.Errorf("the state is %s, and %s is ready on %v", s.State, service, ready)
		}
		return nil
	}
}

func settledWith(service string, nodes int) func(*cluster.Status) error {
	return func(s *cluster.Status) error {
		if ready := s.Services[service].Ready; ready != nodes || !s.Settled {
			return fmt.Errorf("%s is ready on %d nodes; settled: %t", service, ready, s.Settled)
		}
		return nil
	}
}

func TestInTheReadmeAStandInServesForTwoLostNodes(t *testing.T) {
	require.Real(t)
	t.Parallel() // it waits most of the time
	followTour(t, callsOf(t, "README.md"), effects{"dev kill node-2": servedWithout("imap", "node-1", "node-2")})
}

func TestInTheTourMailGoesThroughAfterANodeBreaks(t *testing.T) {
	require.Long(t)
	t.Parallel() // it waits most of the time
	commands, _ := tourParts(t)
	followTour(t, commands, effects{
		"dev break node-1":  servedWithout("imap", "node-1"),
		"dev fix node-1":    settledWith("imap", 2),
		"dev kill node-9":   servedWithout("webdav", "node-5", "node-9"),
		"dev revive node-9": settledWith("webdav", 2),
	})
}

func TestInTheTourPoolsFollowTheirLoad(t *testing.T) {
	require.Long(t)
	t.Parallel() // it waits most of the time
	_, commands := tourParts(t)
	followTour(t, commands, effects{"dev load imap 9000": settledWith("imap", 5), "dev load imap 1000": settledWith("imap", 2)})
}

func TestVerifyUsesEachServiceOfDevButGivesItNoOtherPassword(t *testing.T) {
	require.Real(t)
	for _, services := range []string{"smtp, submission, imap, pop3, jmap, webdav", "jmap"} {
		file := filepath.Join(t.TempDir(), "mail.yaml")
		if err := os.WriteFile(file, []byte("name: mail\npools: [{name: mail, all: true, services: ["+services+"]}]\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		c := cluster.Dev(t, "--members", "1", "--nodes", "2", "--daemon", "shared", "-f", file)
		c.Settled(tourBound, "mail")
		verifyPasses(t, c)
		keepsOwnPassword(t, c)
	}
}

func keepsOwnPassword(t *testing.T, c *cluster.Cluster) {
	t.Helper()
	round, err := c.Verify("--user", "ann@example.org", "--password-file", c.File("password", "secret"))
	if err != nil || len(round.Results) == 0 {
		t.Fatal(err, round)
	}
	for _, r := range round.Results {
		if r.Service != "smtp-inbound" && r.Obstacle != "untrusted" {
			t.Errorf("with the user's own password: %+v", r)
		}
	}
}
