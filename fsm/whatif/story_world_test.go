package whatif_test

import (
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/fsm/floor"
	"roster/fsm/placement"
	"roster/fsm/rollout"
	"roster/fsm/safemode"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// world is the simulated cluster of a story: the records, and what really happens
// on the hosts. It does the work of the leader, the state machine and the agents.
// It counts the ready nodes after each wave with its own code.
type world struct {
	t        *testing.T
	now      time.Time
	top      *v1.Topology
	revision uint64
	nodes    []*v1.Node
	floors   map[string]*storev1.FloorInForce
	// Floors over parts of the nodes that the target asks for.
	parts    []*storev1.FloorInForce
	safeMode *v1.SafeMode
	// State of the operator's rollout: whether it is in progress, whether it may
	// break floors, its canary, and its pause.
	open, allowBelowFloor bool
	canary                *v1.Canary
	pause                 *v1.Pause
	// Nodes that failed, and services that do not work on a node.
	poweredOff map[string]bool
	broken     map[[2]string]bool
}

// noon is the time at which every story begins.
var noon = time.Date(2030, 1, 1, 12, 0, 0, 0, time.UTC)

func newWorld(t *testing.T, nodes []*v1.Node) *world {
	w := &world{t: t, now: noon, floors: map[string]*storev1.FloorInForce{}, poweredOff: map[string]bool{}, broken: map[[2]string]bool{}}
	w.add(nodes)
	return w
}

// add registers nodes that are up.
func (w *world) add(nodes []*v1.Node) {
	for _, n := range nodes {
		n.State, n.StateChangeTime, n.RegisterTime = v1.NodeState_NODE_STATE_UP, w.stamp(), w.stamp()
		n.Settings, n.Mode, n.Generation, n.ReportedGeneration = &v1.NodeSettings{}, v1.AgentMode_AGENT_MODE_ACT, 1, 1
		w.nodes = append(w.nodes, n)
	}
}

func (w *world) stamp() *timestamppb.Timestamp { return timestamppb.New(w.now) }

func (w *world) node(id string) *v1.Node {
	for _, n := range w.nodes {
		if n.GetId() == id {
			return n
		}
	}
	w.t.Fatalf("the story names %s, which is not a node of it", id)
	return nil
}

// running reports whether a host is running.
func (w *world) running(id string) bool { return !w.poweredOff[id] }

func (w *world) place() *placement.Target {
	w.t.Helper()
	target, err := placement.Place(w.placementView())
	if err != nil {
		w.t.Fatalf("place: %v", err)
	}
	return target
}

func (w *world) placementView() placement.View {
	floors := map[string]uint32{}
	var parts []placement.Part
	for _, f := range w.floors {
		if len(f.GetWhere()) == 0 {
			floors[f.GetService()] = f.GetFloor()
			continue
		}
		parts = append(parts, placement.Part{Service: f.GetService(), Where: f.GetWhere(), Min: f.GetFloor()})
	}
	return placement.View{Topology: w.top, Nodes: w.nodes, Now: w.now, Floors: floors, Parts: parts}
}

// view returns the input for the leader's next decision. It also updates the
// floors over parts of the nodes.
func (w *world) view() rollout.View {
	w.t.Helper()
	target := w.place()
	w.parts = floor.PartFloors(w.top, target.Wanted(w.top), w.nodes)
	w.advance()
	return rollout.View{
		Now: w.now, Revision: w.revision, Topology: w.top, Target: target, Nodes: w.nodes, Floors: w.floors,
		Heard: w.running, Restraints: w.restraints(),
	}
}

func (w *world) restraints() rollout.Restraints {
	return rollout.Restraints{SafeMode: w.safeMode, Open: w.open, AllowBelowFloor: w.allowBelowFloor, Canary: w.canary, Pause: w.pause}
}

// checkCanary updates the canary, and reports whether the rollout can now
// continue or was paused.
func (w *world) checkCanary(v rollout.View) bool {
	decision := rollout.EvaluateCanary(v)
	switch {
	case decision == nil:
		return false
	case reasons.Key(decision.GetFailure()) != "":
		w.canary = &v1.Canary{Nodes: w.canary.GetNodes(), Failure: decision.GetFailure()}
		w.pause = &v1.Pause{CreateTime: w.stamp(), Reason: decision.GetFailure()}
	case decision.GetPassed():
		w.canary = nil
	default:
		w.canary = &v1.Canary{Nodes: w.canary.GetNodes(), HealthyTime: decision.GetHealthyTime()}
		return false
	}
	return true
}

// wave has the moves of one wave and their result.
type wave struct {
	moves []*v1.Move
	// Ready nodes when the wave is committed, and when it is finished.
	committed, settled map[string]int
	floors             map[string]int
}

// runResult is the result of a run: its waves, and the state in which nothing more
// happens.
type runResult struct {
	waves   []wave
	target  *placement.Target
	waiting []string
}

// run lets the leader act until nothing more happens at this time.
func (w *world) run() runResult {
	w.t.Helper()
	w.advance()
	var done runResult
	for range 200 {
		v := w.view()
		step := rollout.Next(v)
		if len(step.Moves) == 0 {
			if w.settle() || w.checkCanary(v) {
				continue
			}
			done.target, done.waiting = v.Target, reasons.Keys(step.Waiting)
			w.open = w.open && !step.Done
			return done
		}
		done.waves = append(done.waves, w.wave(step.Moves))
	}
	w.t.Fatal("it never comes to rest")
	return done
}

// wave commits moves, and checks that they break no floor.
func (w *world) wave(moves []*v1.Move) wave {
	w.t.Helper()
	before, floors := w.ready(), w.inForce()
	for _, n := range w.nodes {
		restarted := map[string]bool{}
		for _, m := range moves {
			if m.GetNode() == n.GetId() {
				for _, service := range w.restarts(n, m) {
					restarted[service] = true
				}
				w.do(n, m)
			}
		}
		for service := range restarted {
			if w.reported(n, service) == v1.ServiceState_SERVICE_STATE_SERVING && w.wanted(n, service) == v1.Wanted_WANTED_SERVING {
				w.report(n, service, v1.ServiceState_SERVICE_STATE_STARTING)
			}
		}
	}
	w.join(moves)
	out := wave{moves: moves, committed: w.ready(), floors: floors}
	for key, n := range before {
		if w.allowBelowFloor {
			continue
		}
		if out.committed[key] < min(n, floors[key]) {
			w.t.Errorf("a wave takes %s from %d ready to %d; its floor in force is %d", key, n, out.committed[key], floors[key])
		}
	}
	w.advance()
	for w.settle() {
	}
	out.settled = w.ready()
	return out
}

// advance updates the floors in force.
func (w *world) advance() {
	if w.top == nil {
		return
	}
	for range 2 { // the first round adds new parts, the second one counts their nodes
		w.floors = floor.Advance(w.floors, w.top, w.parts, floor.Count(w.nodes, w.floors))
	}
}

// join adds the nodes that a wave moved to the canary.
func (w *world) join(moves []*v1.Move) {
	if w.canary == nil {
		return
	}
	c := proto.CloneOf(w.canary)
	for _, m := range moves {
		if m.GetCause() == v1.Cause_CAUSE_REBALANCE && !slices.Contains(c.Nodes, m.GetNode()) {
			c.Nodes = append(c.Nodes, m.GetNode())
		}
	}
	slices.Sort(c.Nodes)
	w.canary = c
}

func (w *world) guard() {
	change := safemode.Decide(safemode.View{
		Nodes: w.nodes, Silent: func(id string) bool { return w.poweredOff[id] }, SafeMode: w.safeMode, Policy: w.top.GetPolicy(), Now: w.now,
	})
	if change != nil {
		w.safeMode = change.GetSafeMode()
	}
}
