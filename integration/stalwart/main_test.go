// Package stalwart changes the models of clusters with Stalwart nodes behind HAProxy,
// while clients use every service. Members, agents, mail servers, HAProxy and nftables
// are real processes, and each node has its own network namespace. The tests check what
// the clients saw.
//
// The Stalwart is the project's fake. If ROSTER_TEST_STALWART names the real program,
// 1.x or 0.16, the same tests run against that. The real program needs the packages
// postgresql and redis-server.
package stalwart

import (
	"testing"

	"roster/integration/rig/cluster"
)

func TestMain(m *testing.M) { cluster.Main(m) }
