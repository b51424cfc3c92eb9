package check

import (
	"testing"

	"roster/integration/rig/frozen"
)

func TestTheFirstPartsOfEachReleaseAreReadWhole(t *testing.T) {
	sinceSchema4 := frozen.Schemas(t, "../../..")[3:]
	frozen.ReadsWhole[firstParts](t, sinceSchema4, "/var/lib/roster/agent/daemons/*/check-parts")
}
