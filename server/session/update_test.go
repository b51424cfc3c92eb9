package session

import (
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/fsm"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"

	"roster/integration/rig/fixture"
)

func (d *testCluster) freeze(id, scope string) {
	d.Must(&storev1.Command{Command: &storev1.Command_CreateFreeze{CreateFreeze: &storev1.CreateFreeze{Freeze: &v1.Freeze{
		Id: id, Scope: scope, ExpireTime: timestamppb.New(time.Now().Add(time.Hour)), Reason: reasons.Quote("test"),
	}}}})
}

func TestAnAgentGetsItsFreezesAtOnce(t *testing.T) {
	for scope, services := range map[string][]string{
		"all": {"imap", "jmap"}, "node:n": {"imap", "jmap"}, "region:a": {"imap", "jmap"}, "zone:a/a1": {"imap", "jmap"},
		"service:jmap": {"jmap"}, "pool:imap": {"imap"}, "node:other": nil,
	} {
		t.Run(scope, func(t *testing.T) {
			withCluster(t, func(d *testCluster) {
				d.Register("other", "imap")
				d.Apply(one)
				a := d.agent("n", "imap", "jmap")
				a.set()
				d.Move("n", v1.Action_ACTION_START, "imap", "test", "imap")
				first := a.set()
				if len(first.GetFreezes()) != 0 {
					t.Errorf("first: %v", first)
				}
				d.freeze("f-1", scope)
				if services == nil {
					if got := a.heard(); len(got) != 0 {
						t.Errorf("it got a freeze of other nodes: %v", got)
					}
					return
				}
				frozenFor := func(a *agent, lasts time.Duration) {
					got := a.set()
					if f := got.GetFreezes(); got.GetGeneration() != first.GetGeneration() || len(f) != 1 || f[0].GetRemainingDuration().AsDuration() != lasts || !slices.Equal(f[0].GetServices(), services) {
						t.Errorf("frozen for %s: %v", lasts, got)
					}
				}
				frozenFor(a, time.Hour)
				time.Sleep(time.Second)
				// An agent that connects later learns how long the freeze still lasts.
				late := d.agent("n", "imap", "jmap")
				frozenFor(late, time.Hour-time.Second)
				d.Must(&storev1.Command{Command: &storev1.Command_DeleteFreezes{DeleteFreezes: &storev1.DeleteFreezes{Id: "f-1"}}})
				if got := late.set(); len(got.GetFreezes()) != 0 {
					t.Errorf("after it was ended: %v", got)
				}
			})
		})
	}
}

func TestAnAgentGetsEachChangeOfItsMode(t *testing.T) {
	withCluster(t, func(d *testCluster) {
		h := hello("n", "imap")
		h.Claims = fixture.Claims("imap")
		h.Claims.Mode = v1.AgentMode_AGENT_MODE_OBSERVE
		a := d.open(d.hub, h)
		a.welcomed()
		if got := a.set(); !got.GetObserve() {
			t.Errorf("first: %v", got)
		}
		d.Must(&storev1.Command{Command: &storev1.Command_ActivateNode{ActivateNode: &storev1.ActivateNode{Id: "n"}}})
		if got := a.set(); got.GetObserve() {
			t.Errorf("activated: %v", got)
		}
	})
}

func TestAnAgentLearnsOfItsDrain(t *testing.T) {
	withCluster(t, func(d *testCluster) {
		a := d.open(d.hub, hello("n", "imap"))
		a.welcomed()
		held := a.set()
		for _, drained := range []bool{true, false} {
			d.Must(fsm.Command(&storev1.DrainNode{Id: "n", Drained: drained}))
			for _, m := range a.heard() {
				if m.GetSet() != nil {
					held = m.GetSet()
				}
			}
			if held.GetDrain() != drained {
				t.Errorf("drained %v: the set is %v", drained, held)
			}
		}
	})
}

// After a restore, the state may lack services that an agent runs. If the agent
// received a set before it has reported, it would stop them.
func TestAfterARestoreAnAgentReportsBeforeItGetsASet(t *testing.T) {
	withCluster(t, func(d *testCluster) {
		a := d.agent("n", "imap")
		before := a.set()
		d.Must(&storev1.Command{Command: &storev1.Command_RaiseEpoch{RaiseEpoch: &storev1.RaiseEpoch{Epoch: 9, Reason: reasons.Quote("restored")}}})
		// An agent that connects again receives no set either.
		late := hello("n", "imap")
		late.Epoch, late.Generation = before.GetEpoch(), before.GetGeneration()
		b := d.open(d.hub, late)
		b.welcomed()
		for name, agent := range map[string]*agent{"that was here": a, "that came anew": b} {
			for _, m := range agent.heard() {
				if m.GetSet() != nil {
					t.Errorf("the agent %s was sent %v", name, m)
				}
			}
		}
		b.beat(before.GetGeneration(), serving("imap"))
		got := b.set()
		if got.GetEpoch() != 9 || len(got.GetAssignments()) != 1 || got.GetAssignments()[0].GetService() != "imap" {
			t.Errorf("once it has reported: %v", got)
		}
	})
}
