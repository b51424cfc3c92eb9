package stalwart

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"roster/integration/rig/await"
	"roster/integration/rig/require"
	v1 "roster/proto/roster/v1"
)

func TestAMaintenanceWithoutACommandReplacesEveryStalwart(t *testing.T) {
	require.Slow(t)
	const sessions = 200
	var users []string
	for i := range 20 { // Stalwart limits the sessions of one user
		users = append(users, fmt.Sprintf("user-%d@example.test", i))
	}
	s, _ := scenario{nodes: 5, mode: v1.ChangeMode_CHANGE_MODE_GATE, model: "unified", users: users}.start(t)
	if s == nil {
		return
	}
	s.proxy.AwaitFullWeight("imap", slices.Collect(maps.Keys(s.Hosts))...)
	waiting := newIdlers(t, s.proxy)
	waiting.join(slices.Repeat(users, sessions/len(users))...)
	before, clients, began := s.processes(), use(t, 0), time.Now()

	run := s.Background("maintenance", "maintenance", "run", "--yes", "--bake", "30s")
	await.True(t, 10*bound, "the maintenance ends", func() bool { return !run.Running() })
	if code := run.ExitCode(); code != 0 {
		t.Fatalf("exit code %d\n%s", code, run.Output())
	}
	took, cuts := time.Since(began), len(waiting.endings())
	clients.stop()
	s.settle("unified")
	after := s.processes()
	for node, old := range before {
		if len(after[node]) != 1 || slices.Contains(old, after[node][0]) {
			t.Errorf("%s had the processes %v, and has %v", node, old, after[node])
		}
	}
	t.Logf("%s\nthe maintenance took %v; %d sessions were cut %d times (%.2f each)", run.Output(), took.Round(time.Second), sessions, cuts, float64(cuts)/sessions)
	if len(before) != 5 || cuts*10 > sessions*14 {
		t.Errorf("%d nodes; %d cuts for %d sessions", len(before), cuts, sessions)
	}
}
