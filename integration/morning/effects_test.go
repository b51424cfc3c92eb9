package morning

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"roster/integration/rig/cluster"
	"roster/integration/rig/loopback"
	"roster/integration/rig/require"
	"roster/proto/reasons"
)

type reason struct{ Code string }

// incident is a row of `roster incident list -o json`.
type incident struct {
	ID      int
	EndTime *string `json:"end_time"`
	Causes  []reason
	Effect  reason
}

// awaitIncident waits until the newest incident has a number and a main cause, and is over or not.
func awaitIncident(t *testing.T, c *cluster.Cluster, id int, cause string, isOver bool) (newest incident) {
	t.Helper()
	cluster.Until(t, bound, fmt.Sprintf("incident %d has the cause %s", id, cause), func() error {
		var list struct{ Incidents []incident }
		if err := c.JSON(&list, "incident", "list"); err != nil {
			return err
		}
		at := slices.IndexFunc(list.Incidents, func(i incident) bool { return i.ID == id })
		if at < 0 || list.Incidents[at].Causes[0].Code != cause || (list.Incidents[at].EndTime != nil) != isOver {
			return fmt.Errorf("the incidents are %+v", list.Incidents)
		}
		newest = list.Incidents[at]
		return nil
	})
	if isOver {
		t.Log("\n" + c.CLI("incident", "get", fmt.Sprint(id)).OK(t).Stdout)
	}
	return newest
}

func TestASickNodeAndItsLaterLossAreTwoIncidents(t *testing.T) {
	require.Long(t)
	topology := "name: t\npools: [{name: all, services: [imap], all: true}]\n"
	file := filepath.Join(t.TempDir(), "t.yaml")
	if err := os.WriteFile(file, []byte(topology), 0o600); err != nil {
		t.Fatal(err)
	}
	c := cluster.Dev(t, "--members", "1", "--nodes", "1", "-f", file)
	for at, fault := range []struct{ begins, ends, cause string }{{"break", "fix", reasons.DaemonFails}, {"kill", "revive", reasons.NodeDown}} {
		c.Cut(fault.begins, "node-1")
		awaitIncident(t, c, at+1, fault.cause, false)
		t.Log("\n" + c.CLI("status").Stdout)
		c.Cut(fault.ends, "node-1")
		if i := awaitIncident(t, c, at+1, fault.cause, true); i.Effect.Code != reasons.EffectUnserved {
			t.Errorf("the only node is lost, and the incident is %+v", i)
		}
	}
	t.Log("\n" + c.CLI("incident", "list").OK(t).Stdout)
}

func TestNoIncidentSaysThatARestartOfAnAgentFailedClients(t *testing.T) {
	require.Long(t)
	require.Daemons(t)
	c := cluster.New(t, cluster.Options{Members: 1})
	dir := loopback.Dir(t)
	agents := c.StartAgents(bound, cluster.Mailhost(t, dir, "mail-1", "a", "a1"), cluster.Mailhost(t, dir, "mail-2", "a", "a2"))
	topology := "name: t\npools: [{name: all, services: [imap], all: true}]\n"
	c.CLI("topology", "apply", "--yes", "-f", c.File("t.yaml", topology)).OK(t)
	c.Settled(bound, "t")

	agents[0].Stop()
	awaitIncident(t, c, 1, reasons.NodeDown, false)
	agents[0].Start()
	if i := awaitIncident(t, c, 1, reasons.NodeDown, true); i.Effect.Code != reasons.EffectNone {
		t.Errorf("Dovecot has served all the time, and the incident is %+v", i)
	}
}
