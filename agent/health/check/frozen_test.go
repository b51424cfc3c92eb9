package check

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"roster/integration/rig/frozen"
)

// releasedCheck is the check of the Dovecot preset in 0.1.0. A preset with another command
// must pass again first, so that an upgrade never makes a healthy host fail.
const releasedCheck = `doveadm user roster-check >/dev/null 2>&1; case $? in 0|67) exit 0;; esac; echo "it cannot look up users; if logins work, write another check"; exit 1`

func TestTheFirstReleaseRemembersAPassedCheckForTheSameCommand(t *testing.T) {
	record := filepath.Join(t.TempDir(), "check")
	for _, was := range frozen.Host(t, frozen.Schemas(t, "../../..")[0], "/var/lib/roster/agent/daemons/dovecot/check") {
		if err := os.WriteFile(record, []byte(was), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for script, want := range map[string]bool{releasedCheck: true, "exit 0": false} {
		c, err := New(Config{Command: []string{"sh", "-c", script}, Record: record}, nil)
		if err != nil || c.passed != want {
			t.Errorf("%q: error %v, want passed to be %v", script, err, want)
		}
	}
}

func TestTheFailuresOfEachReleaseAreReadWhole(t *testing.T) {
	// The count of earlier failures mattered for 15 minutes. The history of the service begins it again.
	type stored struct {
		failures
		Ended time.Time
		Flaps int
	}
	sinceSchema3 := frozen.Schemas(t, "../../..")[2:]
	frozen.ReadsWhole[stored](t, sinceSchema3, "/var/lib/roster/agent/daemons/*/check-failed")
	sinceSchema4 := frozen.Schemas(t, "../../..")[3:]
	frozen.ReadsWhole[stored](t, sinceSchema4, "/var/lib/roster/agent/daemons/*/check.*-failed")
}
