// Package traffic runs Dovecot, Postfix and Apache behind HAProxy and nginx, with the configs
// that `roster endpoint render` writes. Members and agents are real processes, and each node
// has its own network namespace. The tests check what the clients saw.
package traffic

import (
	"testing"

	"roster/integration/rig/cluster"
)

func TestMain(m *testing.M) { cluster.Main(m) }
