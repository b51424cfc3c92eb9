package hearing

import (
	"testing"

	"roster/integration/rig/frozen"
)

func TestTheRecordOfEachReleaseIsReadWhole(t *testing.T) {
	sinceSchema4 := frozen.Schemas(t, "../../../../..")[3:]
	frozen.ReadsWhole[Record](t, sinceSchema4, "/var/lib/roster/agent/daemons/calendars/check-place.json")
}
