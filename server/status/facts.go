package status

import (
	"cmp"
	"slices"
	"time"

	"roster/fsm/eligible"
	"roster/fsm/rollout"
	"roster/fsm/whatif"
	"roster/internal/health"
	v1 "roster/proto/roster/v1"
	"roster/server/status/review"
)

// facts has what several sources of problems need.
type facts struct {
	now     time.Time
	nodes   []*v1.Node // sorted so that mx-2 comes before mx-10
	policy  *v1.Policy
	zone    checkedZone
	outside outside
	users   whatif.UserFindings
	traffic *whatif.Traffic
	// deadEnds is the result of findDeadEnds.
	deadEnds deadEnds
	// pools maps each pool to its services.
	pools map[string][]string
	// standIns are the stand-ins that the placement wants now, by node, then by service.
	standIns map[string]map[string]string
	// placedStandIns has the same stand-ins, with their reasons.
	placedStandIns []*v1.StandIn
	slots          []*v1.Slot
	// refilled is the result of the function refilled.
	refilled map[string]int
	// poolsWithSpares is the result of the function poolsWithSpares.
	poolsWithSpares map[string]bool
	// short are the pools that have too few nodes.
	short map[string]bool
	// floorShort says, by service, why it has too few slots for one of its floors.
	floorShort map[string]*v1.Reason
	// gaps caches the result of findGaps.
	gaps *gaps
	// moves are Roster's next moves. held are the moves that a restraint delays.
	moves []*v1.Move
	held  []rollout.Held
	// failing are the services that should be ready by now, but are not. Services on
	// nodes that are down do not count.
	failing []serviceFailure
	// served caches the results of hasNode.
	served map[health.Group]bool
	// waiting lists why the next step waits, except for reasons that have another source or are
	// left to the operator. impossible explains why the placement failed.
	waiting    []*v1.Reason
	impossible *v1.Reason
	// away has the nodes that are suspect or down for planned work.
	away map[string]bool
	// withoutNode is the result of usersWithoutNode.
	withoutNode []*v1.Reason
	// emptyPlaces is the result of placement.EmptyPlaces.
	emptyPlaces []*v1.Reason
	// paused means that the rollout waits for the operator.
	paused bool
	// workInProgress and shortUndrained are the results of the functions with these names.
	workInProgress, shortUndrained bool
	// drainsAreHarmless means that planned work is in progress, and each zone and region has its floor.
	drainsAreHarmless bool
}

// addNextStep finds out what Roster would do next, and fills in everything that depends on it.
func (f *facts) addNextStep(s *v1.Status, in Input, at cachedPlacement) {
	if at.err != nil {
		f.impossible = nothingPlaced(at.err)
		s.Rollout = rolloutOf(in, nil, []*v1.Reason{f.impossible})
		return
	}
	countSlots(s, in.effective(), at.target)
	s.Shortages, s.Plans, s.Spares = at.target.Shortages, at.plans, at.spares
	f.short, f.floorShort = map[string]bool{}, map[string]*v1.Reason{}
	for _, short := range s.GetShortages() {
		f.short[short.GetPool()] = true
		if short.GetPool() == "" {
			f.floorShort[short.GetService()] = cmp.Or(f.floorShort[short.GetService()], short.GetReason())
		}
	}
	f.standIns, f.refilled, f.withoutNode = at.target.StandInServices(), at.refilled, at.withoutNode
	f.placedStandIns, f.slots = at.target.StandIns, at.target.Slots
	f.poolsWithSpares, f.shortUndrained, f.emptyPlaces = at.poolsWithSpares, at.shortUndrained, at.emptyPlaces
	view := in.cluster().Rollout(in.effective(), at.target)
	step := rollout.Next(view)
	f.moves, f.held = step.Moves, step.Held
	step.WaitForBalancers(view)
	review.HoldDrains(&step, view, in.State)
	waiting := slices.DeleteFunc(slices.Clone(step.Waiting), leftToOperator)
	f.waiting = slices.DeleteFunc(slices.Clone(waiting), f.hasOtherSource)
	s.Settled = f.settled(s, in, waiting)
	s.Rollout = rolloutOf(in, at.target, waiting)
}

func servicesOfPools(t *v1.Topology) map[string][]string {
	pools := map[string][]string{}
	for _, p := range t.GetPools() {
		pools[p.GetName()] = p.GetServices()
	}
	return pools
}

func isDown(n *v1.Node) bool { return n.GetState() == v1.NodeState_NODE_STATE_DOWN && !isRenamed(n) }

func isFrozen(n *v1.Node) bool { return n.GetHostFreeze() != "" }

func isAhead(n *v1.Node) bool { return n.GetAhead() != nil }

// isRenamed reports whether a record is only the old name of a host.
func isRenamed(n *v1.Node) bool { return n.GetRenamedTo() != "" }

func isDrained(n *v1.Node) bool { return n.GetSettings().GetDrain() != nil }

// isCordoned reports whether the operator cordoned a node without draining it. Drained
// nodes are reported separately.
func isCordoned(n *v1.Node) bool { return n.GetSettings().GetCordoned() && !isDrained(n) }

// ignoresSet reports whether a node's agent does not follow its set, although it
// should.
func ignoresSet(n *v1.Node) bool {
	code := eligible.AgentBlocks(n)
	return code != eligible.Yes && code != eligible.Observes
}
