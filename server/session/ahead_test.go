package session

import (
	"testing"
	"testing/synctest"

	"roster/fsm"
	v1 "roster/proto/roster/v1"
)

func TestAnAgentThatIsAheadIsWelcomedAndSentTheSetThatTheClusterHas(t *testing.T) {
	for name, held := range map[string]version{"by generation": {1, 90}, "by epoch": {2, 1}} {
		t.Run(name, func(t *testing.T) {
			withCluster(t, func(d *testCluster) {
				d.Register("n", "imap")
				d.Apply(one)
				h := hello("n", "imap")
				h.Epoch, h.Generation = held.epoch, held.generation
				a := d.open(d.hub, h)
				a.welcomed()
				if got := a.set(); got.GetEpoch() != 1 || got.GetGeneration() != d.Machine.State().Node("n").GetGeneration() {
					t.Errorf("sent %v", got)
				}
				// It also receives the next set, although that one is older than its own.
				d.Move("n", v1.Action_ACTION_START, "imap", "test", "imap")
				if got := a.set(); len(got.GetAssignments()) != 1 {
					t.Errorf("then %v", got)
				}
				if more := a.heard(); len(more) != 0 {
					t.Errorf("and then %v", more)
				}
			})
		})
	}
}

func TestWhatHoldsAnAgentBackIsReportedOnceAndItsEndToo(t *testing.T) {
	withCluster(t, func(d *testCluster) {
		a := d.agent("n", "imap")
		a.set()
		tell := func(nodeFreeze string, ahead bool) *v1.Node {
			for range 3 {
				a.seq++
				a.stream.in <- &v1.SessionRequest{Message: &v1.SessionRequest_Heartbeat{Heartbeat: &v1.Heartbeat{
					Sequence: a.seq, Epoch: 4, Generation: 7, HostFreeze: nodeFreeze, Ahead: ahead, Reports: []*v1.ServiceReport{serving("imap")},
				}}}
				synctest.Wait()
				a.heard()
			}
			return d.Machine.State().Node("n")
		}
		if n := tell("kernel update", false); n.GetHostFreeze() != "kernel update" || n.GetAhead() != nil {
			t.Errorf("frozen by its host: %v", n)
		}
		if n := tell("", true); n.GetHostFreeze() != "" || n.GetAhead().GetEpoch() != 4 || n.GetAhead().GetGeneration() != 7 {
			t.Errorf("ahead: %v", n)
		}
		if n := tell("", false); n.GetAhead() != nil {
			t.Errorf("ahead no more: %v", n)
		}
		reports := 0
		for _, c := range d.Commands() {
			if c.GetReportNode() != nil {
				reports++
			}
		}
		if reports != 3 {
			t.Errorf("%d reports were written of three changes, each reported three times", reports)
		}
	})
}

func TestChangedFlagsAreSentWithoutANewSet(t *testing.T) {
	sent := agentUpdate{version: version{1, 5}}
	for name, c := range map[string]struct {
		now   agentUpdate
		newer bool
	}{
		"the same":                          {agentUpdate{version: version{1, 5}}, false},
		"a newer set":                       {agentUpdate{version: version{1, 6}}, true},
		"a newer history":                   {agentUpdate{version: version{2, 1}}, true},
		"an older set":                      {agentUpdate{version: version{1, 4}, freezes: []nodeFreeze{{&v1.Freeze{Id: "f-1"}, nil}}}, false},
		"it shall observe":                  {agentUpdate{version: version{1, 5}, observe: true}, true},
		"a freeze":                          {agentUpdate{version: version{1, 5}, freezes: []nodeFreeze{{&v1.Freeze{Id: "f-1"}, nil}}}, true},
		"the set replaces a newer one, too": {agentUpdate{version: version{1, 5}, supersedes: &v1.SetVersion{Epoch: 1, Generation: 9}}, true},
	} {
		if got := c.now.newerThan(sent); got != c.newer {
			t.Errorf("%s: newer %t, want %t", name, got, c.newer)
		}
	}
}

// A freeze does not change the version of a set. A member that does not know the freeze
// yet must not end it for its agents.
func TestAMemberThatLagsDoesNotEndAFreeze(t *testing.T) {
	withCluster(t, func(d *testCluster) {
		d.Must(fsm.Command(registration(t.Context(), hello("n", "imap"))))
		behind := d.Follow()
		behind.CatchUp()
		d.freeze("f-1", "node:n")
		h := hello("n", "imap")
		h.Epoch, h.Generation = 1, d.Machine.State().Node("n").GetGeneration()
		a := d.open(newHub(t, d.Log, behind.Machine), h)
		a.welcomed()
		for _, m := range a.heard() {
			t.Errorf("sent by a member that lags: %v", m)
		}
		behind.CatchUp()
		if got := a.set(); len(got.GetFreezes()) != 1 {
			t.Errorf("once it has caught up: %v", got)
		}
	})
}
