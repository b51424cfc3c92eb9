// Package failover kills real agents together with the servers that they run, and
// checks how the cluster reacts. A separate checker dials every endpoint all the time.
// The tests use only Roster's binary and its commands.
package failover

import (
	"testing"

	"roster/integration/cluster"
	"roster/integration/site"
)

// fixture is a site with its test.
type fixture struct {
	*site.Site
	t *testing.T
}

func newSite(t *testing.T, nodes []cluster.Node) *fixture {
	t.Helper()
	return &fixture{site.New(t, cluster.Options{}, nodes), t}
}

func TestMain(m *testing.M) { cluster.Main(m) }
