package stalwart

import (
	"fmt"
	"reflect"
	"testing"
	"time"

	"roster/agent/daemon"
	"roster/integration/rig/cluster"
	"roster/integration/rig/fakestalwart"
	"roster/integration/rig/program"
	"roster/integration/rig/require"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// awaitWarning waits until status has a state, and some number of warnings with a code. All nodes
// must still be ready.
func (s *mailSite) awaitWarning(state, code string, want int) {
	s.t.Helper()
	s.Until(bound, fmt.Sprintf("status is %s, and has %d times %s", state, want, code), func(status *cluster.Status) error {
		got := 0
		for _, r := range status.Sentences {
			if r.Code == reasons.AgentWarns && r.Args["warning"] == code {
				got++
			}
		}
		if got != want || status.State != state || status.Services["imap"].Ready != len(s.like) {
			return fmt.Errorf("it is %s, and has %d", status.State, got)
		}
		return nil
	})
}

func TestStatusWarnsBeforeACrashAndOfSlowChecks(t *testing.T) {
	require.Long(t)
	t.Parallel() // it waits most of the time
	s, _ := scenario{nodes: 2, mode: v1.ChangeMode_CHANGE_MODE_GATE, model: "unified"}.start(t)
	if s == nil {
		return
	}
	processes := s.processes()
	settings := program.Settings{Base: "http://" + front("jmap"), Password: password}
	bindIMAP := func(address string) {
		id, err := settings.Find("x:NetworkListener", "roster-imap-143")
		if err == nil {
			err = settings.Update("x:NetworkListener", id, program.Object{"bind": program.Object{address: true}})
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	bindIMAP("[::]:1143")
	s.awaitWarning("degraded", daemon.WarnCannotStart, 2)
	t.Log(s.CLI("status").OK(t).Stdout)
	bindIMAP("[::]:143")
	s.awaitWarning("ok", daemon.WarnCannotStart, 0)

	stall := func() {
		fix := s.loseDatabase(1, fakestalwart.DatabaseSilent)
		time.Sleep(9 * time.Second) // the length of the stall
		fix()
	}
	stall()
	time.Sleep(6 * time.Second) // TCP sends again, and a check passes. Status does not show that
	stall()
	s.awaitWarning("ok", "CHECK_SLOW", 1)
	if now := s.processes(); !reflect.DeepEqual(now, processes) {
		t.Errorf("the processes were %v, and are %v", processes, now)
	}
}
