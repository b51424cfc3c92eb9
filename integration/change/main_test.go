// Package change checks what an operator's change does to a cluster of real processes.
// The change follows its plan. It can be stopped and undone. It breaks a floor only with
// consent. A separate checker dials every endpoint all the time. The tests use only Roster's
// binary and its commands.
package change

import (
	"testing"

	"roster/integration/cluster"
)

func TestMain(m *testing.M) { cluster.Main(m) }
