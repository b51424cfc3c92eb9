// Package failover gives real Dovecots two faults at a time, and checks that the clients who follow the DNS
// zone work again while these faults last. Members and agents are real processes, and each node has its own
// network namespace.
package failover

import (
	"testing"

	"roster/integration/rig/cluster"
)

func TestMain(m *testing.M) { cluster.Main(m) }
