package mailstore

import (
	"testing"

	"roster/integration/rig/frozen"
)

func TestThePlaceOfEachReleaseIsReadWhole(t *testing.T) {
	sinceSchema4 := frozen.Schemas(t, "../../../..")[3:]
	frozen.ReadsWhole[place](t, sinceSchema4, "/var/lib/roster/agent/daemons/dovecot/check-place.json")
}
