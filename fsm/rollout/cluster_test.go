package rollout

import (
	"slices"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	"roster/fsm/floor"
	"roster/fsm/placement"
	"roster/internal/health"
	"roster/internal/node"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// failer is the part of testing.T and rapid.T that the checks need to report a
// failure.
type failer interface {
	Helper()
	Fatalf(format string, args ...any)
	Logf(format string, args ...any)
}

// instance is one service on one node.
type instance struct{ node, service string }

// cluster is a simple simulated cluster that checks every wave. It shares no
// counting code with the package. It applies moves to the records, counts the
// ready nodes before and after, and compares each wave with the rules in the
// design.
type cluster struct {
	t          failer
	bound      time.Duration // time limit of drains
	top        *v1.Topology
	nodes      []*v1.Node
	floors     map[string]*storev1.FloorInForce
	now        time.Time
	rev        uint64
	unheard    map[string]bool // nodes that are not heard
	broken     map[instance]bool
	noFailures bool // nothing fails, so the checks are stricter
	waves      [][]*v1.Move
	// Services that were started to make up for a loss.
	repairs map[instance]bool
	// Conditions that hold back moves.
	restraints Restraints
	// Floors in force as the checks count them, by key. They are independent of the
	// field floors.
	inForce map[string]uint32
	// Floors over parts of the nodes, as returned with the last wave.
	parts []*storev1.FloorInForce
	// A fixed target, for tests that do not claim that a new placement gives the
	// same result. nil computes the target each time.
	pin *placement.Target
	// Slots to restore after an abort.
	prefer []*v1.Slot
	// Ready nodes by key for each wave: right after the wave, and when the next wave
	// was decided.
	committed, finished []map[string]int
}

func newCluster(t failer, top *v1.Topology, nodes []*v1.Node, floors map[string]*storev1.FloorInForce) *cluster {
	c := &cluster{
		t: t, bound: time.Minute, now: noon, unheard: map[string]bool{}, broken: map[instance]bool{}, noFailures: true,
		inForce: map[string]uint32{}, floors: floors, repairs: map[instance]bool{},
	}
	for service, f := range floors {
		c.inForce[service] = f.Floor
	}
	for _, n := range nodes {
		c.nodes = append(c.nodes, proto.CloneOf(n))
	}
	c.adopt(top)
	return c
}

// adopt puts a topology in force.
func (c *cluster) adopt(top *v1.Topology) {
	c.top, c.rev = top, c.rev+1
	c.parts, c.pin = nil, nil
	c.updateFloors()
	for range 2 { // the floors over parts depend on the slots, and the slots on these floors
		c.parts = floor.PartFloors(top, c.place().Wanted(top), c.nodes)
		c.updateFloors()
	}
}

func (c *cluster) view() View {
	c.t.Helper()
	if c.pin != nil {
		return c.viewOf(c.pin)
	}
	return c.viewOf(c.place())
}

// place returns the target that package placement computes for the cluster now.
func (c *cluster) place() *placement.Target {
	c.t.Helper()
	view := placement.View{Prefer: c.prefer, Topology: c.top, Nodes: c.nodes, Now: c.now, Floors: map[string]uint32{}}
	for service, floor := range c.inForce {
		if c.named(service) {
			view.Floors[service] = floor
		}
	}
	for _, p := range c.parts {
		view.Parts = append(view.Parts, placement.Part{Service: p.Service, Where: p.Where, Min: c.inForce[floor.KeyOf(p)]})
	}
	target, err := placement.Place(view)
	if err != nil {
		c.t.Fatalf("place: %v", err)
	}
	return target
}

// viewOf returns a view with a target that the test chose.
func (c *cluster) viewOf(target *placement.Target) View {
	return View{
		Restraints: c.restraints,
		Now:        c.now, Revision: c.rev, Topology: c.top, Target: target, Nodes: c.nodes, Floors: c.floors,
		Heard: func(id string) bool { return !c.unheard[id] && c.node(id).State != v1.NodeState_NODE_STATE_DOWN },
	}
}

func (c *cluster) node(id string) *v1.Node {
	for _, n := range c.nodes {
		if n.Id == id {
			return n
		}
	}
	return nil
}

// step carries out one wave and checks it.
func (c *cluster) step() Step {
	c.t.Helper()
	return c.stepTo(c.view())
}

func (c *cluster) stepTo(v View) Step {
	c.t.Helper()
	step := Next(v)
	c.checkParts(v, step)
	if len(step.Moves) == 0 {
		return step
	}
	if refused := refuse(c.nodes, c.floors, step.Moves); step.BelowFloor {
		c.checkBelowFloor(v, step, len(refused))
	} else if len(refused) > 0 {
		c.t.Fatalf("Apply would refuse %v of %s", refused, write(step.Moves))
	}
	c.checkMoves(v, step.Moves)
	c.checkSuccessors(v, step.Moves)
	c.checkDrains(step)
	c.checkRestraints(v, step)
	held := map[instance]bool{}
	for _, n := range c.nodes {
		for _, a := range n.Assignments {
			held[instance{n.Id, a.Service}] = true
		}
	}
	before, movingBefore, sizes := c.readyNow(), c.countedAsMoving(), c.poolSizes(v)
	for len(c.finished) < len(c.committed) {
		c.finished = append(c.finished, before)
	}
	c.do(step.Moves)
	after := c.readyNow()
	c.committed = append(c.committed, after)
	if can := c.restraints.Canary; can != nil {
		c.restraints.Canary = c.joined(can, step.Moves)
	}
	for service, n := range before {
		if step.BelowFloor {
			break
		}
		if after[service] < min(n, int(c.inForce[service])) {
			c.t.Fatalf("%s: %s fell from %d ready to %d, its floor is %d\n%s", write(step.Moves), service, n, after[service], c.inForce[service], c.story())
		}
		if heard := c.countReady(v.Heard)[service]; after[service] < n && heard < min(n, int(c.inForce[service])) {
			c.t.Fatalf("%s: %s fell from %d ready to %d, but only %d of them were heard, and its floor is %d\n%s",
				write(step.Moves), service, n, after[service], heard, c.inForce[service], c.story())
		}
	}
	c.checkMaxMoving(step, movingBefore, sizes, held)
	c.waves = append(c.waves, step.Moves)
	c.updateFloors()
	return step
}

// joined returns the canary after moves were made: it includes their nodes.
func (c *cluster) joined(can *v1.Canary, moves []*v1.Move) *v1.Canary {
	nodes := slices.Clone(can.Nodes)
	for _, m := range moves {
		if m.Cause != v1.Cause_CAUSE_REPAIR {
			nodes = append(nodes, m.Node)
		}
	}
	slices.Sort(nodes)
	return &v1.Canary{Nodes: slices.Compact(nodes), HealthyTime: can.HealthyTime}
}

// do applies moves to the records, as the state machine and the agents would.
func (c *cluster) do(moves []*v1.Move) {
	for _, m := range moves {
		n := c.node(m.Node)
		a := node.Assignment(n, m.Service)
		touched := false
		switch m.Action {
		case v1.Action_ACTION_START:
			if a == nil {
				a = &v1.Assignment{Service: m.Service, Node: m.Node, ChangeTime: stamp(c.now), DrainTimeout: durationpb.New(c.bound)}
				n.Assignments = append(n.Assignments, a)
				c.report(n, m.Service, v1.ServiceState_SERVICE_STATE_STARTING)
				touched = true
			}
			a.Wanted, a.Pool, a.Revision, a.StandIn = v1.Wanted_WANTED_SERVING, m.Pool, c.rev, m.StandIn
			c.begin(n, m)
		case v1.Action_ACTION_CHANGE_POOL:
			a.Pool, a.Revision, a.StandIn = m.Pool, c.rev, m.StandIn
			if m.StandIn {
				c.repairs[instance{n.Id, m.Service}] = true // a stand-in does not join the pool
			}
		case v1.Action_ACTION_DRAIN:
			a.DrainTimeout = durationpb.New(c.drainOf(n))
			a.Wanted, a.ChangeTime, a.Revision = v1.Wanted_WANTED_DRAINING, stamp(c.now), c.rev
			if node.CountsForFloor(n, m.Service) || reported(n, m.Service) == v1.ServiceState_SERVICE_STATE_SERVING {
				c.report(n, m.Service, v1.ServiceState_SERVICE_STATE_DRAINING)
			}
		case v1.Action_ACTION_UNDRAIN:
			if a.Wanted == v1.Wanted_WANTED_SERVING {
				continue
			}
			touched = reported(n, m.Service) == v1.ServiceState_SERVICE_STATE_STOPPED || reported(n, m.Service) == v1.ServiceState_SERVICE_STATE_FAILING
			a.Wanted, a.Pool, a.ChangeTime, a.Revision = v1.Wanted_WANTED_SERVING, m.Pool, stamp(c.now), c.rev
			c.begin(n, m)
			c.report(n, m.Service, v1.ServiceState_SERVICE_STATE_STARTING)
		case v1.Action_ACTION_STOP:
			touched = true
			n.Assignments = slices.DeleteFunc(n.Assignments, func(a *v1.Assignment) bool { return a.Service == m.Service })
			c.report(n, m.Service, v1.ServiceState_SERVICE_STATE_STOPPED)
			node.Report(n, m.Service).QueuedMessages = nil
		}
		if touched {
			c.restart(n, m.Service)
		}
		n.Generation++
		n.ReportedGeneration = n.Generation
	}
}

// drainOf returns the time limit of a drain that begins now.
func (c *cluster) drainOf(n *v1.Node) time.Duration {
	if deadline := n.GetSettings().GetDrain().GetDeadlineTime(); deadline != nil {
		return max(0, min(c.bound, deadline.AsTime().Sub(c.now)))
	}
	return c.bound
}

// begin records the cause of a start. Services that restart with it move for the
// same cause. If they are starting already, their cause does not change.
func (c *cluster) begin(n *v1.Node, m *v1.Move) {
	c.repairs[instance{n.Id, m.Service}] = m.Cause == v1.Cause_CAUSE_REPAIR
	for _, a := range n.Assignments {
		sibling := health.RestartDaemon(node.Claim(n, m.Service)) != "" && health.RestartDaemon(node.Claim(n, a.Service)) == health.RestartDaemon(node.Claim(n, m.Service))
		if sibling && a.Service != m.Service && reported(n, a.Service) == v1.ServiceState_SERVICE_STATE_SERVING {
			c.repairs[instance{n.Id, a.Service}] = m.Cause == v1.Cause_CAUSE_REPAIR
		}
	}
}

// restart makes the other services of the daemon unready.
func (c *cluster) restart(n *v1.Node, service string) {
	group := ""
	for _, claim := range n.Claims.Services {
		if claim.Name == service && claim.ChangeMode == v1.ChangeMode_CHANGE_MODE_RESTART {
			group = claim.Daemon
		}
	}
	for _, claim := range n.Claims.Services {
		if group != "" && claim.Name != service && claim.Daemon == group && reported(n, claim.Name) == v1.ServiceState_SERVICE_STATE_SERVING {
			c.report(n, claim.Name, v1.ServiceState_SERVICE_STATE_STARTING)
		}
	}
}

func reported(n *v1.Node, service string) v1.ServiceState {
	for _, r := range n.Reports {
		if r.Service == service {
			return r.State
		}
	}
	return v1.ServiceState_SERVICE_STATE_UNSPECIFIED
}

func (c *cluster) report(n *v1.Node, service string, state v1.ServiceState) {
	for _, r := range n.Reports {
		if r.Service == service {
			r.State, r.ChangeTime = state, stamp(c.now)
			return
		}
	}
	n.Reports = append(n.Reports, &v1.ServiceReport{Service: service, State: state, ChangeTime: stamp(c.now)})
}

// settle completes the starts and drains that pick selects, and reports whether
// anything changed.
func (c *cluster) settle(pick func() bool) bool {
	changed := false
	for _, n := range c.nodes {
		if n.State == v1.NodeState_NODE_STATE_DOWN || c.unheard[n.Id] {
			continue
		}
		for _, a := range n.Assignments {
			state := reported(n, a.Service)
			switch {
			case a.Wanted == v1.Wanted_WANTED_SERVING && state != v1.ServiceState_SERVICE_STATE_SERVING:
				if c.broken[instance{n.Id, a.Service}] || !pick() {
					continue
				}
				c.report(n, a.Service, v1.ServiceState_SERVICE_STATE_SERVING)
			case a.Wanted == v1.Wanted_WANTED_DRAINING && (state == v1.ServiceState_SERVICE_STATE_DRAINING || node.Report(n, a.Service).GetQueuedMessages() > 0):
				if !pick() {
					continue
				}
				c.report(n, a.Service, v1.ServiceState_SERVICE_STATE_DRAINED)
				node.Report(n, a.Service).QueuedMessages = nil
			default:
				continue
			}
			changed = true
		}
	}
	c.updateFloors()
	return changed
}

// run carries out waves until nothing changes any more.
func (c *cluster) run() Step {
	c.t.Helper()
	for range 1000 {
		step := c.step()
		if len(step.Moves) == 0 && !c.settle(func() bool { return true }) {
			return step
		}
	}
	c.t.Fatalf("the rollout does not end; last wave %s", write(c.waves[len(c.waves)-1]))
	return Step{}
}
