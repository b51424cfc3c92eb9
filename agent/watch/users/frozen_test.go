package users

import (
	"testing"

	"roster/integration/rig/frozen"
)

func TestTheStateAndTheMemoryOfEachReleaseAreReadWhole(t *testing.T) {
	sinceSchema3 := frozen.Schemas(t, "../../..")[2:]
	frozen.ReadsWhole[memory](t, sinceSchema3, "/var/lib/roster/agent/users.json")
	frozen.ReadsWhole[state](t, sinceSchema3, "/run/roster-users/*/state.json")
}
