// Package drain drains nodes whose daemons still have work: messages in their queue, or
// clients with an open session. Members, agents, Postfix and Dovecot are real
// processes, and each node has its own network namespace. The tests check what the
// receiving server and the clients saw.
package drain

import (
	"testing"

	"roster/integration/rig/cluster"
)

func TestMain(m *testing.M) { cluster.Main(m) }
