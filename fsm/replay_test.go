package fsm

import (
	"bytes"
	"maps"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"
	"pgregory.net/rapid"

	"roster/fsm/floor"
	"roster/internal/node"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// lowLimits has low limits, so that a short run exceeds all of them.
var lowLimits = limits{events: 40, eventBytes: 20_000, revisions: 3, requests: 6, nodes: 5, members: 3, freezes: 3}

// checkOrder checks that the fields of a rollout order are consistent with each
// other and with the state.
func checkOrder(t *rapid.T, s *State) {
	o := s.RolloutOrder()
	switch {
	case o == nil:
	case !o.GetOpen() && !proto.Equal(o, &storev1.RolloutOrder{Order: o.GetOrder()}):
		t.Fatalf("a closed order: %v", o)
	case o.GetOrder() > s.Index(), o.GetFromRevision() > s.revision(), o.GetAborting() && (o.GetFromRevision() == 0 || o.GetCanary() != nil && o.GetCanary().GetFailure() != nil),
		!slices.IsSorted(o.GetCanary().GetNodes()), o.GetCanary() != nil && s.Effective().GetPolicy().GetRollout().GetCanary() == 0:
		t.Fatalf("the order in force, of revision %d: %v", s.revision(), o)
	case o.GetCanary().GetFailure() != nil && o.GetPause() == nil:
		t.Fatalf("a canary failed, and its rollout goes on: %v", o)
	}
}

// checkRestraints checks that a wave changed nothing that is protected: all nodes if
// everything is frozen, nodes in observe mode, and nodes that have not reported
// since a restore. Only the pools of a node in observe mode may change.
func checkRestraints(t *rapid.T, before, after *State, now time.Time) {
	frozen := false
	for _, f := range before.Freezes() {
		frozen = frozen || f.GetScope() == "all" && f.GetExpireTime().AsTime().After(now)
	}
	for _, n := range before.Nodes() {
		next := after.Node(n.GetId())
		runsTheSame := slices.EqualFunc(n.GetAssignments(), next.GetAssignments(), func(a, b *v1.Assignment) bool {
			return a.GetService() == b.GetService() && a.GetWanted() == b.GetWanted()
		})
		if (frozen || n.GetUnconfirmed()) && next.GetGeneration() != n.GetGeneration() || node.Observes(n) && !runsTheSame {
			t.Fatalf("a wave touched %v", n)
		}
	}
}

// checkDerivedFields compares the computed fields of a state with a full recount.
func checkDerivedFields(t *rapid.T, s *State) {
	if want := floor.Count(s.Nodes(), s.floors); !maps.Equal(want, s.ready) {
		t.Fatalf("ready counts %v, by walking %v", s.ready, want)
	}
	if s.nodeCount != len(s.Nodes()) {
		t.Fatalf("%d nodes counted, there are %d", s.nodeCount, len(s.Nodes()))
	}
	floors := floor.Advance(s.floors, s.effective, floor.PartsOf(s.floors), s.ready)
	for service, f := range floors {
		if !proto.Equal(f, s.floors[service]) {
			t.Fatalf("the floor of %s in force is %v, it should be %v", service, s.floors[service], f)
		}
	}
	if len(floors) != len(s.floors) {
		t.Fatalf("floors %v, they should be %v", s.floors, floors)
	}
	demands := floor.DemandsOf(s.effective)
	for key, f := range s.floors {
		if key != floor.KeyOf(f) {
			t.Fatalf("the floor %v is known by %q", f, key)
		}
		if len(f.GetWhere()) > 0 && demands.Of(f.GetService(), f.GetWhere()) != f.GetTarget() {
			t.Fatalf("nobody asks for the floor %v", f)
		}
	}
	for _, f := range demands.Fixed() {
		if s.floors[floor.KeyOf(f)] == nil {
			t.Fatalf("no floor %v, though the topology asks for it", f)
		}
	}
	unconfirmed := 0
	for _, n := range s.Nodes() {
		unconfirmed += oneIf(n.GetUnconfirmed())
		copied := node.Copy(n)
		takeEffect(copied)
		if !proto.Equal(copied, n) {
			t.Fatalf("what is in force of a node is %v, it should be %v", n, copied)
		}
	}
	if unconfirmed != s.unconfirmed {
		t.Fatalf("%d nodes counted as unconfirmed, there are %d", s.unconfirmed, unconfirmed)
	}
}

// This test applies random commands to two machines. One of them is restored
// from a snapshot at a random point. Both must give the same results, states
// and snapshot bytes. No wave may bring a service below its floor, and the
// computed counts must equal a full recount.
func TestApplyingAndRestoringAgree(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		applied := newMachine(lowLimits)
		restored := newMachine(lowLimits)
		s := commandGenerator{t, applied}
		now := began
		for index := range rapid.Uint64Range(10, 80).Draw(t, "entries") {
			index++
			var envelopes []*storev1.Envelope
			for range rapid.IntRange(1, 3).Draw(t, "commands") {
				var command proto.Message = &storev1.InitCluster{Cluster: &v1.Cluster{Id: clusterID, Name: "example"}}
				if index > 1 {
					command = s.command()
				}
				env := &storev1.Envelope{Schema: Schema, ClusterId: clusterID, Caller: rapid.SampledFrom([]string{"ada", "bob"}).Draw(t, "caller"), Time: timestamppb.New(now), Command: Command(command)}
				if rapid.Bool().Draw(t, "with id") {
					env.RequestId = requestID(rapid.Uint64Range(index, index+3).Draw(t, "id"))
				}
				envelopes = append(envelopes, env)
			}
			now = now.Add(time.Second)
			entry, err := EncodeEntry(envelopes)
			if err != nil {
				t.Fatal(err)
			}
			before := applied.State()
			one, err := applied.Apply(index, entry)
			if err != nil {
				t.Fatal(err)
			}
			two, err := restored.Apply(index, entry)
			if err != nil {
				t.Fatal(err)
			}
			for i := range one {
				if !proto.Equal(one[i], two[i]) {
					t.Fatalf("entry %d: %v and %v", index, one[i], two[i])
				}
			}
			if !bytes.Equal(applied.State().Hash(), restored.State().Hash()) {
				t.Fatalf("entry %d: the states differ", index)
			}
			checkDerivedFields(t, applied.State())
			checkOrder(t, applied.State())
			dataStays(t, before, applied.State())
			checkLoopIndex(t, before, applied.State())
			if wave := envelopes[0].GetCommand().GetMoveAssignments(); len(envelopes) == 1 && wave != nil {
				if !wave.GetAllowBelowFloor() || !before.RolloutOrder().GetAllowBelowFloor() {
					keepsFloors(t, before, applied.State())
				}
				checkRestraints(t, before, applied.State(), now.Add(-time.Second))
			}
			if rapid.IntRange(0, 4).Draw(t, "restore") == 0 {
				var snap, again bytes.Buffer
				if _, err := applied.Snapshot().WriteTo(&snap); err != nil {
					t.Fatal(err)
				}
				if rapid.Bool().Draw(t, "into a new one") {
					restored = newMachine(lowLimits)
				}
				if err := restored.Restore(bytes.NewReader(snap.Bytes())); err != nil {
					t.Fatal(err)
				}
				if _, err := restored.Snapshot().WriteTo(&again); err != nil || !bytes.Equal(snap.Bytes(), again.Bytes()) {
					t.Fatalf("the snapshot of the restored machine is another one (%v)", err)
				}
			}
		}
	})
}

func keepsFloors(t *rapid.T, before, after *State) {
	for service, f := range before.floors {
		if after.floors[service] == nil {
			continue // no longer asked for
		}
		if least := min(f.GetFloor(), before.ready[service]); after.ready[service] < least {
			t.Fatalf("a wave left %d of %s ready; before it %d were, and its floor is %d", after.ready[service], service, before.ready[service], f.GetFloor())
		}
	}
}

// nameAfter returns the name of a host after an entry. It reads the events, since another
// host can take the old name in the same entry.
func nameAfter(t *rapid.T, id string, before, after *State) string {
	events, _, err := after.Events(0, 0)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range events {
		if e.GetIndex() > before.Index() && e.GetKind() == EventNodeRenamed && e.GetNode() == id {
			id = e.GetMessage().GetArgs()["name"]
		}
	}
	return id
}

// dataStays checks that a node's record does not lose the list of mailboxes on
// its disk, and that services are added to it as soon as they are ready.
func dataStays(t *rapid.T, before, after *State) {
	for _, n := range before.Nodes() {
		now := after.Node(nameAfter(t, n.GetId(), before, after))
		if now == nil || after.Removed(now.GetId()).GetIndex() > before.Index() {
			continue
		}
		for _, service := range n.GetLocalData() {
			if !slices.Contains(now.GetLocalData(), service) {
				t.Fatalf("%s forgot the data of %s", n.GetId(), service)
			}
		}
	}
	for _, n := range after.Nodes() {
		for _, c := range n.GetClaims().GetServices() {
			if c.GetStorage() == node.Local && node.CountsForFloor(n, c.GetName()) && !slices.Contains(n.GetLocalData(), c.GetName()) {
				t.Fatalf("%s is ready on %s, whose record does not say that its mailboxes are there", c.GetName(), n.GetId())
			}
		}
	}
}

func labels(key string, values ...string) map[string]*v1.LabelValues {
	return map[string]*v1.LabelValues{key: {Values: values}}
}
