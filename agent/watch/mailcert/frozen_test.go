package mailcert

import (
	"testing"

	"roster/integration/rig/frozen"
)

func TestThePathsOfEachReleaseAreReadWhole(t *testing.T) {
	sinceSchema3 := frozen.Schemas(t, "../../..")[2:]
	frozen.ReadsWhole[record](t, sinceSchema3, "/var/lib/roster/agent/daemons/*/certificate.json")
}

func TestTheChainsOfEachReleaseAreReadWhole(t *testing.T) {
	sinceSchema4 := frozen.Schemas(t, "../../..")[3:]
	frozen.ReadsWhole[map[string]string](t, sinceSchema4, "/var/lib/roster/agent/daemons/*/"+TrustFile)
}
