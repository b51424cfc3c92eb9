// Package endtoend tests Roster as a whole, as its operators use it. Members, agents and
// `roster dev` are separate processes, and the mail daemons are real where the machine
// has them. The tests use the command line, and a separate checker watches the
// services. They use only Roster's binary, except for the Go client, which sends
// thousands of writes.
package endtoend

import (
	"testing"

	"roster/integration/rig/cluster"
)

func TestMain(m *testing.M) { cluster.Main(m) }
