// Package members checks what happens to a cluster when its members are killed during
// writes, replaced, removed, lost for good or restored. Members and agents are separate
// processes, and the agents run their builtin mail servers. A client checks the
// acknowledged writes, and the tests dial the services all the time. They use only
// Roster's binary and its Go client.
package members

import (
	"testing"

	"roster/integration/rig/cluster"
)

func TestMain(m *testing.M) { cluster.Main(m) }
