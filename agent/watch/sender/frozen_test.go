package sender

import (
	"testing"

	"roster/integration/rig/frozen"
)

func TestTheResultsOfEachReleaseAreReadWhole(t *testing.T) {
	sinceSchema3 := frozen.Schemas(t, "../../..")[2:]
	frozen.ReadsWhole[record](t, sinceSchema3, "/var/lib/roster/agent/daemons/*/sender.json")
}
