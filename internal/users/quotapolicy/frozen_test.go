package quotapolicy

import (
	"testing"

	"roster/integration/rig/frozen"
)

func TestTheRoutesOfEachReleaseAreReadWhole(t *testing.T) {
	sinceSchema4 := frozen.Schemas(t, "../../..")[3:]
	frozen.ReadsWhole[Routes](t, sinceSchema4, "/run/roster-users/*/quota-routes")
}
