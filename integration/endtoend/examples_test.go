package endtoend

import (
	"errors"
	"strings"
	"testing"

	"roster/integration/rig/cluster"
	"roster/integration/rig/manual"
	"roster/integration/rig/require"
)

// asTyped fits the commands of a page to `roster dev`, and does what the page leaves to its reader.
var asTyped = strings.NewReplacer(
	"mail-", "node-",
	"# then edit the file", "; sed -i '/name: imap/s/count: 2/count: 3/; /name: webdav/s/count: 2/count: 1/' mail.yaml",
	"topology apply", "topology apply --yes",
	"topology rollback", "topology rollback --yes",
	"member leave", "member leave --yes",
	"&& ssh", "&& echo",
)

func TestTheExamplesForDailyWorkShowWhatTheCommandsPrint(t *testing.T) {
	require.Long(t)
	t.Parallel() // it waits most of the time
	c := cluster.Dev(t)
	for _, page := range []string{"operate/monitoring", "reference/placement", "operate/changing-the-topology", "operate/maintenance", "operate/members"} {
		runExamples(t, c, "service-specific", page)
	}
}

func TestTheExamplesForLoadShowWhatTheCommandsPrint(t *testing.T) {
	require.Long(t)
	t.Parallel() // it waits most of the time
	c := cluster.Dev(t, "--model", "elastic")
	c.Settled(tourBound, "elastic")
	c.Shell("roster topology get > mail.yaml; roster dev load imap 9000").OK(t)
	cluster.Until(t, tourBound, "the pool has grown, and every figure is known", func() error {
		top := strings.Join(strings.Fields(c.CLI("top").Stdout), " ")
		if !strings.Contains(top, "imap 5 9,000 0 ") {
			return errors.New(top)
		}
		return nil
	})
	runExamples(t, c, "elastic", "operate/load")
}

// runExamples runs the examples of a page below docs. Each begins when the topology is settled.
func runExamples(t *testing.T, c *cluster.Cluster, topology, page string) {
	t.Helper()
	examples := manual.Read(t, "../..", "docs/"+page+".md").Examples()
	if len(examples) == 0 {
		t.Errorf("%s has no example", page)
	}
	for _, example := range examples {
		if strings.Contains(example.Commands, "mail.recovery") {
			continue // backups need certificates, so integration/trust checks these examples
		}
		c.Settled(tourBound, topology)
		result := c.Shell(asTyped.Replace(example.Commands)).OK(t)
		example.Check(t, strings.ReplaceAll(result.Stdout, "node-", "mail-"))
	}
}
