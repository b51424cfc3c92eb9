package fsm

import (
	"bytes"
	"fmt"
	"reflect"
	"strconv"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"
	"pgregory.net/rapid"

	"roster/fsm/schema"
	"roster/fsm/traffic"
	"roster/internal/zone"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// published returns a cluster with a zone, in which node-1 to node-4 serve imap.
func published(t testing.TB) *testMachine {
	b := initialised(t)
	b.topology(withZone(withFloor(unified("imap"), "imap", 0)))
	for i := 1; i <= 4; i++ {
		b.register(nodeID(i), ownAddress(nodeID(i), claims("imap", "jmap")))
		b.serve(nodeID(i), "imap")
	}
	return b
}

func withZone(t *v1.Topology) *v1.Topology {
	t.Dns = &v1.Dns{Zone: "z.test"}
	return t
}

func ownAddress(id string, c *v1.NodeClaims) *v1.NodeClaims {
	for _, s := range c.GetServices() {
		s.Endpoints = []*v1.Endpoint{{Host: "10.0.0." + id[len("node-"):], Port: 143}}
	}
	return c
}

func zoneOf(s *State) *zone.Zone {
	answer := traffic.New(traffic.Cluster{
		Nodes: s.Nodes(), Topology: s.Effective(), SafeMode: s.SafeMode(), Freezes: s.Freezes(), Former: s.FormerPlaces(), StoreOrder: s.StoreOrder(),
	}).Answer()
	answer.Members = s.MemberAddresses()
	return zone.Build(answer)
}

// later compares serials as a secondary does.
func later(a, b uint64) bool { return int32(uint32(a)-uint32(b)) > 0 }

func (b *testMachine) restoredFrom(s *Snapshot) *testMachine {
	b.t.Helper()
	var file bytes.Buffer
	r := blank(b.t, standardLimits)
	if _, err := s.WriteTo(&file); err != nil {
		b.t.Fatal(err)
	}
	if err := r.m.Restore(&file); err != nil {
		b.t.Fatal(err)
	}
	r.index, r.now = s.Index(), b.now
	return r
}

func TestStatesWithOneVersionHaveOneZone(t *testing.T) {
	rapid.Check(t, func(r *rapid.T) {
		b := published(t)
		for range 60 {
			command := commandGenerator{r, b.m}.command()
			switch c := command.(type) {
			case *storev1.ApplyTopology:
				if c.GetTopology() != nil && rapid.IntRange(0, 9).Draw(r, "has dns") > 0 {
					withZone(c.GetTopology())
				}
			case *storev1.RegisterNode:
				ownAddress(c.GetId(), c.GetClaims())
			case *storev1.UpdateNode:
				c.Region = new(rapid.SampledFrom([]string{"a", "b"}).Draw(r, "region"))
			case *storev1.ReportNode:
				c.Reports[0].CheckFailed, c.Reports[0].Gone = rapid.Bool().Draw(r, "sick"), rapid.Bool().Draw(r, "gone")
			}
			before := b.m.State()
			b.now = b.now.Add(rapid.SampledFrom([]time.Duration{0, -time.Second}).Draw(r, "the clock stands still"))
			b.do(command)
			after := b.m.State()
			if after.ZoneVersion() < before.ZoneVersion() || after.ZoneVersion() == before.ZoneVersion() && !reflect.DeepEqual(zoneOf(before), zoneOf(after)) {
				r.Fatalf("%T %v: version %d has %v, and version %d has %v", command, command, before.ZoneVersion(), zoneOf(before), after.ZoneVersion(), zoneOf(after))
			}
		}
		if have, want := b.restoredFrom(b.m.Snapshot()).m.State().ZoneVersion(), b.m.State().ZoneVersion(); have != want {
			r.Fatalf("a snapshot has version %d, not %d", have, want)
		}
	})
}

func TestAFreezeThatKeepsClientsOnASickNodeChangesTheSerial(t *testing.T) {
	if fields := reflect.TypeFor[traffic.Cluster]().NumField(); fields != 8 { // Leaves changes only weights, and DNS has none
		t.Errorf("traffic.Cluster has %d fields: changesZone must compare a new one, and server/traffic/dns must set it", fields)
	}
	b := published(t)
	report := b.reports("node-1", serving, "imap")
	report.Reports[0].CheckFailed = true
	for _, command := range []proto.Message{
		report,
		&storev1.CreateFreeze{Freeze: &v1.Freeze{Id: "f1", Scope: "zone:a1", Reason: reasons.Quote("why"), NoRestart: true}, Duration: durationpb.New(time.Hour)},
		&storev1.UpdateNode{Id: "node-1", Zone: new("a2")},
	} {
		before := b.m.State()
		b.mustDo(command)
		if after := b.m.State(); reflect.DeepEqual(zoneOf(before), zoneOf(after)) || !later(after.ZoneVersion(), before.ZoneVersion()) {
			t.Errorf("%T: version %d has %v, and version %d has %v", command, before.ZoneVersion(), zoneOf(before), after.ZoneVersion(), zoneOf(after))
		}
	}
}

func TestTheRiseToSchema4ChangesTheSerial(t *testing.T) {
	b := blank(t, standardLimits)
	b.schema = schema.Third
	b.mustDo(&storev1.InitCluster{Cluster: &v1.Cluster{Id: clusterID, Name: "example"}})
	released := member("m1")
	released.MaxSchema = schema.Third
	b.mustDo(&storev1.PutMember{Member: released})
	b.topology(withZone(unified("imap")))
	before := b.m.State()
	b.mustDo(&storev1.PutMember{Member: member("m1")})
	after := b.m.State()
	if !later(after.ZoneVersion(), before.ZoneVersion()) {
		t.Errorf("the version is still %d, with schema %d", after.ZoneVersion(), after.Cluster().GetSchema())
	}
	if after.LoopIndex() == before.LoopIndex() {
		t.Error("members would keep the rule of the old schema")
	}
}

func TestWhatAnAgentFindsChangesTheSerial(t *testing.T) {
	b := published(t)
	reported := func(change func(*v1.ServiceReport)) func() {
		return func() {
			report := b.reports("node-1", serving, "imap")
			change(report.Reports[0])
			b.mustDo(report)
		}
	}
	for i, step := range []func(){
		reported(func(r *v1.ServiceReport) { r.Unsteady = true }),
		reported(func(*v1.ServiceReport) {}),
		reported(func(r *v1.ServiceReport) { r.TooFewNodes = 1 }),
		reported(func(*v1.ServiceReport) {}),
		reported(func(r *v1.ServiceReport) { r.PortTests = []*v1.PortTest{{Node: "node-2"}} }),
		func() { b.mustDo(b.state("node-1", v1.NodeState_NODE_STATE_SUSPECT)) },
	} {
		before := b.m.State().ZoneVersion()
		if step(); !later(b.m.State().ZoneVersion(), before) {
			t.Errorf("step %d has not changed the version", i)
		}
	}
}

func TestLabelsAndSessionsChangeNoSerial(t *testing.T) {
	b := published(t)
	before := b.m.State().ZoneVersion()
	b.mustDo(&storev1.UpdateNode{Id: "node-1", SetLabels: map[string]string{"a": "b"}})
	report := b.reports("node-1", serving, "imap")
	report.Reports[0].Sessions = new(uint32(100))
	b.mustDo(report)
	b.mustDo(b.state("node-1", v1.NodeState_NODE_STATE_SUSPECT))
	if after := b.m.State().ZoneVersion(); after != before {
		t.Errorf("the version went from %d to %d", before, after)
	}
}

func TestTheSerialRisesAcrossRestores(t *testing.T) {
	b := published(t)
	old := b.m.Snapshot()
	// The first host's clock is behind that of the lost leader.
	for _, clock := range []time.Duration{-12 * time.Hour, time.Minute, 200 * 24 * time.Hour} {
		for i := range 1000 { // a burst, within one second
			b.now = b.now.Add(-time.Second)
			b.mustDo(&storev1.UpdateNode{Id: "node-1", Region: new(fmt.Sprint("r", i))})
		}
		lost := b.m.State().ZoneVersion()
		b = b.restoredFrom(old)
		b.now = b.now.Add(clock)
		b.mustDo(&storev1.RaiseEpoch{Epoch: b.m.State().Cluster().GetEpoch() + 1})
		if have := b.m.State().ZoneVersion(); !later(have, lost) {
			t.Errorf("%v later, the version is %d, before %d", clock, have, lost)
		}
	}
}

func TestTheSerialOfAQuietZoneRisesInSmallSteps(t *testing.T) {
	b := published(t)
	for day := range 600 {
		before := b.m.State().ZoneVersion()
		b.now = b.now.Add(24 * time.Hour)
		b.do(&storev1.CompareStates{})
		if after := b.m.State().ZoneVersion(); !later(after, before) {
			t.Fatalf("day %d: version %d follows %d", day, after, before)
		}
	}
}

func TestDNSNeedsSchema2(t *testing.T) {
	b := blank(t, standardLimits)
	b.schema = schema.First
	b.mustDo(&storev1.InitCluster{Cluster: &v1.Cluster{Id: clusterID, Name: "example"}})
	b.refuse(reasons.SchemaNotRead, apply(withZone(unified("imap"))))
	b.mustDo(&storev1.RaiseEpoch{Epoch: b.m.State().Cluster().GetEpoch() + 1})
	if version := b.m.State().ZoneVersion(); version != 0 {
		t.Errorf("schema 1 stores the version %d", version)
	}
}

func TestARegionKeepsItsNamesAfterItsLastNodeAndASnapshot(t *testing.T) {
	b := published(t)
	b.mustDo(&storev1.UpdateNode{Id: "node-1", Region: new("moved")})
	b.mustDo(&storev1.UpdateNode{Id: "node-1", Region: new("removed")})
	b.mustDo(&storev1.RemoveNode{Id: "node-1", Force: true})
	z := zoneOf(b.restoredFrom(b.m.Snapshot()).m.State())
	for _, region := range []string{"moved", "removed"} {
		if got := z.Addresses["imap."+region+".z.test."]; len(got) != 3 {
			t.Errorf("region %s has %v", region, got)
		}
	}
	for i := range 2 * maxFormerPlaces {
		b.mustDo(&storev1.UpdateNode{Id: "node-2", Region: new("r" + strconv.Itoa(i))})
	}
	if got := len(b.m.State().FormerPlaces()); got != maxFormerPlaces {
		t.Errorf("%d places are remembered", got)
	}
}

func TestAStoreKeepsItsNameWhileNoNodeServesIt(t *testing.T) {
	b := initialised(t)
	b.topology(withZone(withFloor(&v1.Topology{Name: "two", Pools: []*v1.Pool{
		{Name: "a", Services: []string{"imap"}, Size: &v1.Pool_Count{Count: 1}}, {Name: "b", Services: []string{"imap"}, Size: &v1.Pool_Count{Count: 1}},
	}}, "imap", 0)))
	for id, store := range map[string]string{"node-1": "a", "node-2": "b"} {
		c := ownAddress(id, claims("imap"))
		c.Services[0].Storage = store
		b.register(id, c)
		b.mustDo(b.wave(&v1.Move{Node: id, Service: "imap", Pool: store, Action: v1.Action_ACTION_START, Reason: reasons.Quote("test"), Cause: v1.Cause_CAUSE_REBALANCE}))
	}
	before := zoneOf(b.m.State()).Addresses
	b.mustDo(b.wave(stop("node-2", "imap")))
	if after := zoneOf(b.m.State()).Addresses; len(before["imap-a.z.test."]) != 1 || !reflect.DeepEqual(before, after) {
		t.Errorf("the names were %v, and are %v", before, after)
	}
}

func TestDrainsStillWaitForSecondariesAfterASnapshot(t *testing.T) {
	b := published(t)
	b.mustDo(&storev1.ConfirmZone{HasSecondaries: true})
	b = b.restoredFrom(b.m.Snapshot())
	b.mustDo(b.wave(drain("node-1", "imap")))
	if s := b.m.State(); !s.Awaits(&storev1.ConfirmZone{HasSecondaries: true, Version: s.ZoneVersion()}) || s.Awaits(&storev1.ConfirmZone{HasSecondaries: true}) {
		t.Error(s.Node("node-1").GetAssignments())
	}
}
