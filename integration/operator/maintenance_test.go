package operator

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"roster/integration/rig/cluster"
	"roster/integration/rig/require"
	"roster/integration/rig/site"
)

func TestAMaintenanceContinuesAfterAFailureALostTerminalAndALostLeader(t *testing.T) {
	require.Long(t)
	t.Parallel() // it waits most of the time
	c := cluster.New(t, cluster.Options{})
	var nodes []cluster.Node
	for i := range 4 {
		nodes = append(nodes, cluster.Builtin(t, fmt.Sprintf("n-%d", i+1), "a", "a1", "imap"))
	}
	c.StartAgents(site.Bound, nodes...)
	c.CLI("topology", "apply", "--yes", "-f", c.File("t.yaml",
		"name: four\npolicy: {drain_delay: 0s}\npools: [{name: mail, services: [imap], all: true}]\nservices: [{name: imap, floor: 3}]\n")).OK(t)
	c.Settled(site.Bound, "four")
	log := filepath.Join(c.Dir, "worked")
	// The node is an argument, so that the test sees that no shell has read it.
	work := func(then string) []string {
		return []string{"--", "sh", "-c", `echo "$1" >>` + log + "; " + then, "sh", "{node};x"}
	}
	worked := func(want ...string) error {
		text, _ := os.ReadFile(log)
		if got := strings.Fields(strings.ReplaceAll(string(text), ";x", "")); !slices.Equal(got, want) {
			return fmt.Errorf("the command ran for %v, not %v", got, want)
		}
		return nil
	}
	expect := func(state string, phases ...string) {
		t.Helper()
		var answer struct {
			Maintenance struct {
				State string
				Nodes []struct{ Phase string }
			}
		}
		cluster.Until(t, site.Bound, "the maintenance is read", func() error { return c.JSON(&answer, "maintenance", "status") })
		if got := fmt.Sprint(answer.Maintenance); got != fmt.Sprintf("{%s [{%s}]}", state, strings.Join(phases, "} {")) {
			t.Fatalf("the maintenance is %s", got)
		}
	}

	failed := c.CLI(append([]string{"maintenance", "run", "--yes", "--bake", "0s"}, work(`[ "$1" != "n-3;x" ]`)...)...)
	if err := worked("n-1", "n-2", "n-3"); err != nil || failed.Code != 5 {
		t.Fatalf("%v\n%s", err, failed)
	}
	expect("stopped", "done", "done", "working", "pending")
	if without := c.CLI("maintenance", "resume"); without.Code != 1 {
		t.Fatalf("a resume without the command: %s", without)
	}

	terminal := c.Background("resume", append([]string{"maintenance", "resume"}, work("exec sleep 600")...)...)
	cluster.Until(t, site.Bound, "the third node is repeated", func() error { return worked("n-1", "n-2", "n-3", "n-3") })
	terminal.Kill()
	expect("running", "done", "done", "working", "pending")

	leader := c.Leader(site.Bound)
	c.CLI(append([]string{"maintenance", "resume"}, work(fmt.Sprintf(`[ "$1" != "n-3;x" ] || kill -9 %d`, leader.PID()))...)...).OK(t)
	if err := worked("n-1", "n-2", "n-3", "n-3", "n-3", "n-4"); err != nil {
		t.Error(err)
	}
	expect("done", "done", "done", "done", "done")
}
