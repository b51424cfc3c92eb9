package session

import (
	"testing"

	v1 "roster/proto/roster/v1"
)

// refusesNow reports whether the last of some messages is an acknowledgement with a refusal.
func refusesNow(t *testing.T, heard []*v1.SessionResponse) bool {
	t.Helper()
	if len(heard) == 0 || heard[len(heard)-1].GetAck() == nil {
		t.Fatalf("the agent got %v, want an acknowledgement", heard)
	}
	return len(heard[len(heard)-1].GetAck().GetRefused()) > 0
}

func TestARefusalEndsAsSoonAsThePeersFailToo(t *testing.T) {
	withCluster(t, func(d *testCluster) {
		d.Apply("{name: two, pools: [{name: imap, services: [imap], count: 2}]}")
		agents := map[string]*agent{}
		report := func(id string, fails bool) {
			r := serving("imap")
			r.CheckFailed = fails
			agents[id].beat(d.Machine.State().Node(id).GetGeneration(), r)
		}
		for _, id := range []string{"a", "b"} {
			agents[id] = d.agent(id, "imap")
			d.Move(id, v1.Action_ACTION_START, "imap", "test", "imap")
			agents[id].heard()
			report(id, false)
			agents[id].heard()
		}
		report("a", true)
		if !refusesNow(t, agents["a"].heard()) {
			t.Fatal("the first node that fails keeps its clients")
		}
		report("b", true)
		for id, a := range agents {
			if refusesNow(t, a.heard()) {
				t.Errorf("%s refuses its clients, although no node is ready", id)
			}
		}
	})
}
