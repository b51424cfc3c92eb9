package fsm

import (
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"
	"pgregory.net/rapid"

	"roster/internal/node"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// This test applies random commands and keeps every state. Then it computes each of them
// from the last one.
func TestEventsTellEveryPastState(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		m := newMachine(standardLimits)
		generator := commandGenerator{t, m}
		now := began
		states := map[time.Time]*State{}
		for index := range rapid.Uint64Range(10, 80).Draw(t, "entries") {
			index++
			command := Command(&storev1.InitCluster{Cluster: &v1.Cluster{Id: clusterID, Name: "example"}})
			if index > 1 {
				command = Command(generator.command())
			}
			entry, err := EncodeEntry([]*storev1.Envelope{{Schema: Schema, ClusterId: clusterID, Caller: operator, Time: timestamppb.New(now), Command: command}})
			if err != nil {
				t.Fatal(err)
			}
			if _, err := m.Apply(index, entry); err != nil {
				t.Fatal(err)
			}
			states[now] = m.State()
			now = now.Add(time.Second)
		}
		for at, then := range states {
			samePast(t, at, m.State().At(at), then)
		}
	})
}

// A renamed host registers with its new name while its old one is suspect. The random
// commands of the other test seldom do that.
func TestThePastHasTheOldNameOfAHost(t *testing.T) {
	b := initialised(t)
	b.mustDo(agentAt("first", "10.0.0.1"))
	b.topology(unified("imap"))
	b.serve("node-1", "imap")
	b.mustDo(b.state("node-1", v1.NodeState_NODE_STATE_SUSPECT))
	then := b.m.State()
	renamed := agentAt("second", "10.0.0.1")
	renamed.Id, renamed.ReportedGeneration = "mail-1", then.Node("node-1").GetGeneration()
	b.mustDo(renamed)
	b.wantEvent(EventNodeRenamed, nil)
	for _, state := range []*State{then, b.m.State()} {
		samePast(t, state.Time(), b.m.State().At(state.Time()), state)
	}
}

// samePast compares a computed past state with the state that was kept.
func samePast(t interface{ Fatalf(string, ...any) }, at time.Time, have *Past, want *State) {
	if have.Revision != want.revision() {
		t.Fatalf("at %v, revision %d was in force, computed is %d", at, want.revision(), have.Revision)
	}
	if len(have.Nodes) != len(want.Nodes()) {
		t.Fatalf("at %v, there were %v, computed are %v", at, want.Nodes(), have.Nodes)
	}
	for service, f := range want.floors {
		if broken := want.ready[service] < f.GetFloor(); len(f.GetWhere()) == 0 && have.Broken[service] != broken {
			t.Fatalf("at %v, the floor of %s was broken: %v, computed is the opposite", at, service, broken)
		}
	}
	for _, n := range want.Nodes() {
		then := have.Nodes[n.GetId()]
		if then.GetState() != n.GetState() || len(then.GetAssignments()) != len(n.GetAssignments()) {
			t.Fatalf("at %v, there was %v, computed is %v", at, n, then)
		}
		for i, a := range n.GetAssignments() {
			b := then.GetAssignments()[i]
			if b.GetService() != a.GetService() || assignmentState(b) != assignmentState(a) || node.CountsForFloor(then, b.GetService()) != node.CountsForFloor(n, a.GetService()) {
				t.Fatalf("at %v, there was %v, computed is %v", at, n, then)
			}
		}
	}
}
