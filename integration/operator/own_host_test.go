package operator

import (
	"strings"
	"testing"

	"roster/integration/rig/cluster"
	"roster/integration/rig/require"
	"roster/integration/rig/site"
)

func TestAMaintenanceDoesNotRebootTheHostOfItsCommand(t *testing.T) {
	require.Real(t)
	t.Parallel()
	c := cluster.New(t, cluster.Options{Members: 1})
	c.StartAgents(site.Bound, cluster.Builtin(t, "mail-1", "a", "a1", "imap"), cluster.Builtin(t, "mail-2", "a", "a2", "imap"))
	c.CLI("topology", "apply", "--yes", "-f", c.File("both.yaml", "name: both\npools: [{name: all, services: [imap], all: true}]")).OK(t)
	c.Settled(site.Bound, "both")
	run := []string{"maintenance", "run", "--yes", "--nodes", "mail-2", "--bake", "1s"}
	if r := c.CLI(append(run, "--reboot", "--no-reboot-code", "1", "--", "false")...); r.Code != 1 || !strings.Contains(r.Stderr, "--nodes") {
		t.Fatalf("the command must refuse, and name the fix: %s", r)
	}
	c.CLI(append(run, "--", "true")...).OK(t) // so the first one has not begun
}
