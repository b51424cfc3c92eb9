package outage

import (
	"os"
	"os/exec"
	"runtime"
	"testing"
	"time"

	"roster/integration/rig/cluster"
)

// CalmTime returns how long a test for false alarms runs. Without ROSTER_CALM, it skips the test.
func CalmTime(t *testing.T) time.Duration {
	t.Helper()
	if os.Getenv("ROSTER_CALM") == "" {
		t.Skip("set ROSTER_CALM to a time, such as 1h")
	}
	long, err := time.ParseDuration(os.Getenv("ROSTER_CALM"))
	if err != nil {
		t.Fatalf("ROSTER_CALM: %v", err)
	}
	cluster.UseDefaultProbes(t)
	return long
}

// KeepProcessorsBusy runs endless loops until the test ends.
func KeepProcessorsBusy(t *testing.T) {
	for range 2 * runtime.NumCPU() {
		busy := exec.CommandContext(t.Context(), "sh", "-c", "while :; do :; done")
		if err := busy.Start(); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = busy.Wait() }) // it is killed
	}
}

// StaysCalm fails the test if Roster takes a node out while a function runs.
func StaysCalm(t *testing.T, c *cluster.Cluster, during func()) {
	events := c.FollowEvents(nil)
	during()
	for _, kind := range []string{"service.", "assignment.", "node.down"} {
		for _, e := range events.Since(0, kind) {
			t.Errorf("%+v", e)
		}
	}
	load, _ := os.ReadFile("/proc/loadavg")
	t.Logf("the load averages were %s", load)
}
