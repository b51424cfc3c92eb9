package status

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"

	"roster/fsm"
	"roster/integration/rig/fixture"

	"google.golang.org/protobuf/proto"
)

const written = `name: web
pools:
  - {name: imap, services: [imap], count: 2}
services:
  - {name: imap, floor: 2}
`

const (
	ok       = v1.StatusState_STATUS_STATE_OK
	degraded = v1.StatusState_STATUS_STATE_DEGRADED
	broken   = v1.StatusState_STATUS_STATE_FLOOR_BROKEN
	noQuorum = v1.StatusState_STATUS_STATE_NO_QUORUM
)

// of returns the status of a state as a leader would return it.
func of(state *fsm.State) *v1.Status {
	return new(Cache).Compute(Input{State: state, Now: time.Now(), Leader: "m1", AnsweredBy: "m1"})
}

// serving returns a cluster with two nodes that serve imap.
func serving(t *testing.T) *fixture.Log {
	log := fixture.New(t)
	log.Must(&storev1.Command{Command: &storev1.Command_PutMember{PutMember: &storev1.PutMember{
		Member: &v1.Member{Id: "m1", Name: "alpha", Address: "127.0.0.1:1", RaftAddress: "127.0.0.1:2", MaxSchema: fsm.Schema},
	}}})
	for _, id := range []string{"n-1", "n-2"} {
		log.Register(id, "imap")
	}
	log.Apply(written)
	for _, id := range []string{"n-1", "n-2"} {
		log.Move(id, v1.Action_ACTION_START, "imap", "test", "imap")
		log.Obey(id)
	}
	return log
}

func TestTheFirstWordIsTheWorstThatIsTrue(t *testing.T) {
	report := func(log *fixture.Log, state v1.ServiceState, detail string) {
		n := log.Machine.State().Node("n-1")
		log.Must(&storev1.Command{Command: &storev1.Command_ReportNode{ReportNode: &storev1.ReportNode{
			Id: "n-1", Instance: n.GetInstance(), ReportedGeneration: n.GetGeneration(),
			Reports: []*v1.ServiceReport{{Service: "imap", State: state, Detail: detail}},
		}}})
	}
	for _, c := range []struct {
		name    string
		do      func(*fixture.Log)
		leader  string
		want    v1.StatusState
		settled bool
		says    []string
	}{
		{"everything serves", func(*fixture.Log) {}, "m1", ok, true, nil},
		{"a node is suspect", func(l *fixture.Log) { l.SetState("n-1", v1.NodeState_NODE_STATE_SUSPECT) }, "m1", degraded, true, []string{"NODE_SUSPECT nodes=n-1"}},
		{"a node is down", func(l *fixture.Log) { l.SetState("n-1", v1.NodeState_NODE_STATE_DOWN) }, "m1", broken, false,
			[]string{"NODE_DOWN nodes=n-1", "FLOOR_BROKEN floor=2 ready=1 service=imap", "FIX_START_AGENTS nodes=n-1"}},
		{"a probe fails", func(l *fixture.Log) { report(l, v1.ServiceState_SERVICE_STATE_FAILING, "no greeting") }, "m1", broken, false,
			[]string{"SERVICE_NOT_READY node=n-1 service=imap (QUOTED text=no greeting)"}},
		{"a node is cordoned", func(l *fixture.Log) {
			l.Must(&storev1.Command{Command: &storev1.Command_CordonNode{CordonNode: &storev1.CordonNode{Id: "n-1", Cordoned: true}}})
		}, "m1", ok, true, []string{"NODE_CORDONED nodes=n-1"}},
		{"nodes are short", func(l *fixture.Log) { l.Apply(strings.Replace(written, "count: 2", "count: 3", 1)) }, "m1", degraded, true, []string{"POOL_SHORT "}},
		{"nobody leads", func(l *fixture.Log) { l.SetState("n-1", v1.NodeState_NODE_STATE_DOWN) }, "", noQuorum, false,
			[]string{"NO_LEADER", "STATUS_OLD member=alpha", "MEMBERS_NEEDED"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			log := serving(t)
			c.do(log)
			s := new(Cache).Compute(Input{State: log.Machine.State(), Now: time.Now(), Leader: c.leader, AnsweredBy: "m1"})
			if s.GetState() != c.want || s.GetSettled() != c.settled {
				t.Errorf("%v, settled %v; want %v, %v\n%s", s.GetState(), s.GetSettled(), c.want, c.settled, strings.Join(reasons.Keys(s.GetSentences()), "\n"))
			}
			all := strings.Join(reasons.Keys(s.GetSentences()), "\n")
			for _, want := range c.says {
				if !strings.Contains(all, want) {
					t.Errorf("nothing says %q:\n%s", want, all)
				}
			}
			if c.says == nil && all != "" {
				t.Errorf("all is well, and it says\n%s", all)
			}
		})
	}
}

func TestAStartOnItsWayIsNoLossUntilItsTimeIsOver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log := serving(t)
		log.Register("n-3", "imap")
		log.Apply(strings.Replace(written, "count: 2", "count: 3", 1))
		log.Move("n-3", v1.Action_ACTION_START, "imap", "test", "imap")
		if s := of(log.Machine.State()); s.GetState() != ok || s.GetSettled() {
			t.Errorf("just begun: %v, settled %v: %v", s.GetState(), s.GetSettled(), reasons.Keys(s.GetSentences()))
		}
		time.Sleep(time.Minute)
		if s := of(log.Machine.State()); s.GetState() != degraded || s.GetSettled() {
			t.Errorf("a minute later: %v, settled %v", s.GetState(), s.GetSettled())
		} else if n := strings.Count(strings.Join(reasons.Keys(s.GetSentences()), "\n"), "node=n-3 service=imap"); n != 1 {
			t.Errorf("reported %d times: %v", n, reasons.Keys(s.GetSentences()))
		}
	})
}

func TestWithoutATopologyNothingIsSettledAndTheNextStepIsNamed(t *testing.T) {
	s := of(fixture.New(t).Machine.State())
	if s.GetTopology() != nil || s.GetSettled() || !strings.Contains(fmt.Sprint(reasons.Keys(s.GetSentences())), "FIX_APPLY_TOPOLOGY") {
		t.Errorf("%v", s)
	}
}

func TestAStatusCountsServicesNodesEndpointsAndMembers(t *testing.T) {
	s := of(serving(t).Machine.State())
	imap := s.GetServices()["imap"]
	if imap.GetReady() != 2 || imap.GetFloor() != 2 || imap.GetFloorInForce() != 2 || fmt.Sprint(imap.GetNodes()) != "[n-1 n-2]" {
		t.Errorf("imap: %v", imap)
	}
	if len(s.GetNodes()) != 2 || s.GetNodes()[0].GetId() != "n-1" || fmt.Sprint(s.GetNodes()[0].GetServices()) != "[imap]" || fmt.Sprint(s.GetNodes()[0].GetPools()) != "[imap]" {
		t.Errorf("nodes: %v", s.GetNodes())
	}
	if e := s.GetEndpoints(); e.GetReady() != 2 || e.GetNotReady()+e.GetDraining()+e.GetUnknown() != 0 {
		t.Errorf("endpoints: %v", s.GetEndpoints())
	}
	if len(s.GetMembers()) != 1 || !s.GetMembers()[0].GetLeader() || s.GetTopology().GetName() != "web" || s.GetTopology().GetRevision() != 1 {
		t.Errorf("members %v, topology %v", s.GetMembers(), s.GetTopology())
	}
}

func TestAStatusAddsUpWhatNodesCount(t *testing.T) {
	nodes := serving(t).Machine.State().Nodes()
	s := &v1.Status{Services: map[string]*v1.ServiceStatus{}}
	var counted []*v1.Node
	for i, n := range nodes {
		n = proto.CloneOf(n)
		for _, r := range n.GetReports() {
			r.Sessions = new(uint32(40 + i))
		}
		counted = append(counted, n)
	}
	countServices(s, serving(t).Machine.State().Effective(), counted)
	if imap := s.GetServices()["imap"]; imap.GetSessions() != 81 || imap.QueuedMessages != nil {
		t.Errorf("imap: %v", imap)
	}
}

func TestACachedPlacementIsThatOfTheState(t *testing.T) {
	log := serving(t)
	var c Cache
	compute := func() *v1.Status {
		return c.Compute(Input{State: log.Machine.State(), Now: time.Now(), Leader: "m1", AnsweredBy: "m1"})
	}
	if s := compute(); len(s.GetShortages()) != 0 {
		t.Errorf("shortages: %v", s.GetShortages())
	}
	log.Apply(strings.Replace(written, "count: 2", "count: 3", 1))
	if s := compute(); len(s.GetShortages()) != 1 {
		t.Errorf("the placement of an older state was reported: %v", s.GetShortages())
	}
}

func BenchmarkStatusOfTenThousandNodes(b *testing.B) {
	log := fixture.New(b)
	services := []string{"imap", "jmap", "webdav", "smtp-inbound", "smtp-outbound"}
	log.Apply("name: all\npools:\n  - {name: all, services: [imap, jmap, webdav, smtp], all: true}\n")
	for i := range 10_000 {
		id := fmt.Sprintf("n-%d", i+1)
		log.Register(id, services...)
		log.Move(id, v1.Action_ACTION_START, "all", "test", services...)
		log.Obey(id)
	}
	var c Cache
	for b.Loop() {
		c.Compute(Input{State: log.Machine.State(), Now: time.Now(), Leader: "m1"})
	}
}

// gRPC clients with default settings refuse answers of more than 4 MiB.
func TestTheStatusOfTenThousandNodesFitsStockClients(t *testing.T) {
	l := fixture.New(t)
	l.Apply(`
name: large
pools:
  - {name: everything, services: [imap, jmap, webdav, smtp], all: true}
`)
	const nodes = 10_000
	s := of(l.Machine.State())
	for i := range nodes {
		id := fmt.Sprintf("mail-%05d.example.net", i)
		s.Nodes = append(s.Nodes, &v1.NodeStatus{Id: id, Region: "europe", Zone: "europe-west-1", State: v1.NodeState_NODE_STATE_UP, Services: []string{"imap", "jmap", "smtp-inbound", "smtp-outbound", "webdav"}, Pools: []string{"everything"}})
		for _, service := range s.GetServices() {
			service.Nodes = append(service.Nodes, id)
		}
	}
	if size := proto.Size(s); size > 4<<20 {
		t.Errorf("the status of %d nodes has %d bytes", nodes, size)
	}
}
