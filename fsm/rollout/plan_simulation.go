package rollout

import (
	"maps"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/fsm/effect"
	"roster/fsm/floor"
	"roster/internal/health"
	"roster/internal/node"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// simulation is a copy of the cluster in which all moves succeed: started
// services become ready, and drains end. Starts that had already timed out do not
// recover, and neither do nodes that are down or were not heard.
type simulation struct {
	view   View
	at     map[string]int          // index of a node in view.Nodes
	parts  []*storev1.FloorInForce // floors over parts of the nodes that the target asks for
	placed map[string]uint32       // floors in force when the target was computed
	rounds int                     // how often the target was computed again
	ready  map[string]uint32
	since  *timestamppb.Timestamp
	// elapsed is how long the moves so far take if each needs its whole time limit.
	elapsed time.Duration
	// expected is an estimate of that time. started is true if the last wave ended with a start.
	expected time.Duration
	started  bool
}

func newSimulation(v View) *simulation {
	s := &simulation{
		view: v, parts: v.parts(), at: map[string]int{},
		since: timestamppb.New(v.Now),
	}
	s.view.Nodes = slices.Clone(v.Nodes)
	for i, n := range v.Nodes {
		s.at[n.GetId()] = i
	}
	s.placed = s.inForce()
	s.count()
	return s
}

// maxTargets limits how often a plan computes the target again. Each floor comes
// into force only once, so few rounds are normal.
const maxTargets = 64

func (s *simulation) inForce() map[string]uint32 {
	floors := map[string]uint32{}
	for key, f := range s.view.Floors {
		if f.GetFloor() > 0 {
			floors[key] = f.GetFloor()
		}
	}
	return floors
}

// retarget computes the target again if the floors in force changed, and reports
// whether it did.
func (s *simulation) retarget() bool {
	now := s.inForce()
	if s.view.Retarget == nil || s.rounds >= maxTargets || maps.Equal(now, s.placed) {
		return false
	}
	s.placed, s.rounds = now, s.rounds+1
	s.view.Target = s.view.Retarget(s.view.Nodes, s.view.Floors)
	s.parts = s.view.parts()
	s.count()
	return true
}

// count counts the ready nodes and advances the floors in force.
func (s *simulation) count() {
	s.view.Floors = floor.Advance(s.view.Floors, s.view.Topology, s.parts, nil)
	s.ready = floor.CountServers(s.view.Nodes, s.view.Floors)
	s.view.Floors = floor.Advance(s.view.Floors, s.view.Topology, s.parts, s.ready)
}

func (s *simulation) node(id string) *v1.Node { return s.view.Nodes[s.at[id]] }

// put replaces a node's record, and updates the fields that depend on which
// services are ready.
func (s *simulation) put(after *v1.Node) {
	effect.Follow(s.node(after.GetId()), after, s.view.Now)
	s.view.Nodes[s.at[after.GetId()]] = after
}

// when returns the time and the topology under which a wave is carried out.
func (v View) when() effect.At {
	return effect.At{Now: v.Now, Topology: v.Topology, Revision: v.Revision, Kept: v.Kept}
}

// commit carries out a wave in the simulation. The node of each move joins the canary,
// unless the move is a repair.
func (s *simulation) commit(moves []*v1.Move) {
	var joined []string
	byNode := map[string][]*v1.Move{}
	for _, m := range moves {
		byNode[m.GetNode()] = append(byNode[m.GetNode()], m)
		if m.GetCause() != v1.Cause_CAUSE_REPAIR {
			joined = append(joined, m.GetNode())
		}
	}
	for id, moves := range byNode {
		after, _ := effect.Moves(s.node(id), moves, s.view.when())
		s.put(after)
	}
	if c := s.view.Restraints.Canary; c != nil {
		joined = append(joined, c.GetNodes()...)
		slices.Sort(joined)
		s.view.Restraints.Canary = &v1.Canary{Nodes: slices.Compact(joined), StartTime: c.GetStartTime()}
	}
	s.count()
}

// settle completes every start and drain in progress, and reports whether any was
// in progress.
func (s *simulation) settle() bool {
	var changed bool
	var longest, start, drain time.Duration
	for _, n := range s.view.Nodes {
		after := n
		for _, a := range n.GetAssignments() {
			state := v1.ServiceState_SERVICE_STATE_SERVING
			switch phaseOf(n, a, node.Report(n, a.GetService()), s.view.Topology.GetPolicy(), s.view.Now) {
			case starting:
				longest = max(longest, node.StartLimit(node.Report(n, a.GetService())))
				start = max(start, health.ExpectedStart(n, a.GetService()))
			case draining:
				longest = max(longest, effect.LongestDrain(n, a)+StopGrace)
				drain = max(drain, ExpectedDrain(n, a))
				fallthrough
			case queued:
				state = v1.ServiceState_SERVICE_STATE_DRAINED
			default:
				continue
			}
			if after == n {
				after, changed = node.Copy(n), true
				after.ReportedGeneration = after.GetGeneration()
			}
			after.Reports = health.Assume(after, a.GetService(), state, s.since)
		}
		if after != n {
			s.put(after)
		}
	}
	s.count()
	if drain > 0 && s.started { // balancers must first use the new nodes
		drain += s.view.Topology.GetPolicy().GetDrainDelay().AsDuration()
	}
	s.elapsed, s.expected, s.started = s.elapsed+longest, s.expected+max(start, drain), start > drain
	return changed
}

// endCanary ends the canary if its nodes are healthy, and reports whether it did.
func (s *simulation) endCanary() bool {
	if s.view.Restraints.Canary == nil || s.view.Restraints.Pause != nil {
		return false
	}
	w := build(newFacts(s.view))
	if w.canaryFails() != nil || !w.canaryHealthy(false) {
		return false
	}
	if len(s.view.Restraints.Canary.GetNodes()) > 0 {
		bake := s.view.Topology.GetPolicy().GetRollout().GetBake().AsDuration()
		s.elapsed, s.expected = s.elapsed+bake, s.expected+bake
	}
	s.view.Restraints.Canary = nil
	return true
}

// parts returns the floors over parts of the nodes, such as one zone, that the
// target asks for.
func (v View) parts() []*storev1.FloorInForce {
	if !slices.ContainsFunc(v.Topology.GetServices(), func(s *v1.Service) bool { return len(s.GetFloors()) > 0 }) {
		return nil
	}
	return floor.PartFloors(v.Topology, v.Target.Wanted(v.Topology), v.Nodes)
}
