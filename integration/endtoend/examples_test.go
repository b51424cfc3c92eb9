package endtoend

import (
	"strings"
	"testing"

	"roster/integration/cluster"
	"roster/integration/require"
	"roster/internal/manual"
)

// asTyped fits the commands of a page to `roster dev`, and does what the page leaves to its reader.
var asTyped = strings.NewReplacer(
	"mail-", "node-",
	"# then edit the file", "; sed -i '/name: imap/s/count: 2/count: 3/; /name: webdav/s/count: 2/count: 1/' mail.yaml",
	"topology apply", "topology apply --yes",
	"topology rollback", "topology rollback --yes",
	"&& ssh", "&& echo",
)

func TestTheExamplesForDailyWorkShowWhatTheCommandsPrint(t *testing.T) {
	require.Long(t)
	t.Parallel() // it waits most of the time
	c := cluster.Dev(t)
	for _, page := range []string{"what-if", "changing-the-topology", "drains"} {
		examples := manual.Read(t, "../..", "docs/operate/"+page+".md").Examples()
		if len(examples) == 0 {
			t.Errorf("%s has no example", page)
		}
		for _, example := range examples {
			c.Settled(tourBound, "service-specific")
			result := c.Shell(asTyped.Replace(example.Commands)).OK(t)
			example.Check(t, strings.ReplaceAll(result.Stdout, "node-", "mail-"))
		}
	}
}
