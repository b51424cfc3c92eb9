package worker

import (
	"testing"

	"roster/agent/decide"
	"roster/integration/rig/frozen"
)

func TestReleasedRecordsAreReadWhole(t *testing.T) {
	sinceSchema5 := frozen.Schemas(t, "../..")[4:]
	frozen.ReadsWhole[decide.IdleRuns](t, sinceSchema5, idleRunsPath("/var/lib/roster/agent/daemons/*"))
}
