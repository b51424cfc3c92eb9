package leader

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"roster/fsm/floor"
	"roster/integration/rig/await"
	"roster/integration/rig/fixture"
	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

func TestMain(m *testing.M) { await.NoLeaks(m) }

// harness is the loop with the real state machine, but without Raft. Agents apply their
// sets when the test calls obey.
type harness struct {
	*fixture.Log
	t    *testing.T
	view *Liveness
	// quorum is the answer of the other members.
	quorum error
}

func newHarness(t *testing.T) *harness {
	return &harness{Log: fixture.New(t), t: t, view: NewLiveness(2*time.Second, time.Now())}
}

// obey sends what agents would send: heartbeats, and reports that they have applied
// their sets.
func (h *harness) obey() {
	h.t.Helper()
	for _, n := range h.Machine.State().Nodes() {
		h.hear(n.GetId())
		h.Obey(n.GetId())
	}
}

func (h *harness) hear(id string) {
	h.view.Heard("m1", Seen{Node: id, Instance: h.Machine.State().Node(id).GetInstance(), Heard: time.Now()})
}

// run lets the loop work for d. In that time, it calls step every 100 ms.
func (h *harness) run(d time.Duration, step func()) {
	ctx, cancel := context.WithCancel(h.t.Context())
	done := make(chan struct{})
	go func() {
		defer close(done)
		readIndex := func(context.Context) (_, _ uint64, _ error) { return 0, 0, h.quorum }
		_ = New(Config{Machine: h.Machine, Proposer: h, ReadIndex: readIndex, Caller: "roster://test/member/m1"}).Run(ctx, h.view)
	}()
	for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(100 * time.Millisecond) {
		synctest.Wait()
		step()
	}
	cancel()
	<-done
}

func (h *harness) ready() map[string]uint32 {
	return floor.Count(h.Machine.State().Nodes(), nil)
}

const two = `name: two
pools:
  - {name: imap, services: [imap], count: 2}
services:
  - {name: imap, floor: 2}
`

const moved = `name: moved
pools:
  - {name: imap, services: [imap], count: 2, nodes: ["node-[3-4]"]}
services:
  - {name: imap, floor: 2}
`

// beforeTheMove returns a cluster in which imap is ready on two nodes, and must move to two others.
func beforeTheMove(t *testing.T) *harness {
	t.Helper()
	h := newHarness(t)
	for i := range 4 {
		h.Register(fmt.Sprintf("node-%d", i+1), "imap")
	}
	h.Apply(two)
	h.run(10*time.Second, h.obey)
	if got := h.ready()["imap"]; got != 2 {
		t.Fatalf("ready after the first placement: %d", got)
	}
	h.Apply(moved)
	return h
}

func TestTheLoopReachesTheTargetAndNeverGoesBelowTheFloor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := beforeTheMove(t)
		lowest := uint32(99)
		h.run(2*time.Minute, func() {
			lowest = min(lowest, h.ready()["imap"])
			h.obey()
		})
		for _, id := range []string{"node-3", "node-4"} {
			if !node.CountsForFloor(h.Machine.State().Node(id), "imap") {
				t.Errorf("%s does not serve imap: %v", id, h.Machine.State().Node(id))
			}
		}
		if got := h.ready()["imap"]; got != 2 || lowest < 2 {
			t.Errorf("ready %d at the end, %d at the lowest; want 2 and 2", got, lowest)
		}
	})
}

func TestNoWaveIsAppendedWithoutAQuorum(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := beforeTheMove(t)
		for _, h.quorum = range []error{context.DeadlineExceeded, nil} {
			h.run(2*time.Minute, h.obey)
			if stays := node.CountsForFloor(h.Machine.State().Node("node-1"), "imap"); stays != (h.quorum != nil) {
				t.Errorf("the members answer %v, and imap stays on node-1: %t", h.quorum, stays)
			}
		}
	})
}

func TestTheFirstPlacementWaitsForNodesThatStillRegister(t *testing.T) {
	for name, file := range map[string]string{
		"where a size is not filled yet":       two,
		"where every node makes a pool larger": "name: everything\npools:\n  - {name: all, services: [imap], all: true}\n",
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				h := newHarness(t)
				h.Apply(file)
				h.Register("node-1", "imap")
				h.run(defaultQuiet-time.Second, h.obey)
				if got := len(h.Machine.State().Node("node-1").GetAssignments()); got != 0 {
					t.Fatal("the first node was placed while others may still come")
				}
				h.run(3*time.Second, h.obey)
				if got := len(h.Machine.State().Node("node-1").GetAssignments()); got != 1 {
					t.Fatal("the wait does not end after a quiet time")
				}
			})
		})
	}
}

func TestFilledSizesEndTheWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newHarness(t)
		h.Apply(two)
		h.Register("node-1", "imap")
		h.Register("node-2", "imap")
		h.run(time.Second, h.obey)
		if got := h.ready()["imap"]; got != 2 {
			t.Fatalf("ready a second after all sizes could be filled: %d", got)
		}
	})
}

func TestSilentNodesBecomeSuspectThenDownAndKeepTheirSets(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := newHarness(t)
		h.Register("node-1", "imap")
		h.Register("node-2", "imap")
		h.Apply(two)
		h.run(5*time.Second, h.obey)
		before := h.Machine.State().Node("node-1").GetGeneration()
		h.run(12*time.Second, func() {})
		n := h.Machine.State().Node("node-1")
		if n.GetState() != v1.NodeState_NODE_STATE_DOWN {
			t.Errorf("silent for 12 s: %v", n.GetState())
		}
		if n.GetGeneration() != before || len(n.GetAssignments()) != 1 {
			t.Errorf("marking a node down changed its set: %v", n)
		}
	})
}
