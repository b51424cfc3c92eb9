package status

import (
	"cmp"
	"slices"
	"time"

	"roster/fsm/eligible"
	"roster/fsm/record"
	"roster/fsm/rollout"
	"roster/fsm/whatif"
	"roster/internal/health"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// facts has that from which the overall state and the sentences are derived.
type facts struct {
	now    time.Time
	nodes  []*v1.Node // sorted so that mx-2 comes before mx-10
	policy *v1.Policy
	// dnsFaults and dnsWarnings concern the zone and its secondaries.
	dnsFaults, dnsWarnings []*v1.Reason
	// seriesConflicts and mixesSeries are the result of the function seriesConflicts.
	seriesConflicts []*v1.Reason
	mixesSeries     bool
	// push and pushFails are the result of pushProblems.
	push       []*v1.Reason
	pushFails  bool
	renderers  []*v1.Reason
	acceptance acceptance
	outside    outside
	users      whatif.UserFindings
	traffic    *whatif.Traffic
	// pools maps each pool to its services.
	pools map[string][]string
	// standIns are the stand-ins that the placement wants now, by node, then by service.
	standIns map[string]map[string]string
	// refilled is the result of the function refilled.
	refilled map[string]int
	// poolsWithSpares is the result of the function poolsWithSpares.
	poolsWithSpares map[string]bool
	// short are the pools that have too few nodes.
	short map[string]bool
	// floorShort says, by service, why it has too few slots for one of its floors.
	floorShort map[string]*v1.Reason
	// losses caches the result of findLosses.
	losses *losses
	// moves are Roster's next moves. held are the moves that a restraint delays.
	moves []*v1.Move
	held  []rollout.Held
	// failing are the services that should be ready by now, but are not. Services on
	// nodes that are down do not count.
	failing []serviceFailure
	// impaired is the result of impairedServices.
	impaired []*v1.Reason
	// notices are those of the nodes that are not down.
	notices []record.Notice
	// claimedTwice describes the endpoints that several nodes claim.
	claimedTwice []*v1.Reason
	// waiting lists why the next step waits, except for reasons that are already reported or
	// left to the operator. impossible explains why the placement failed.
	waiting    []*v1.Reason
	impossible *v1.Reason
	// away has the nodes that are suspect or down for planned work.
	away map[string]bool
	// withoutNode is the result of usersWithoutNode.
	withoutNode []*v1.Reason
	// paused means that the rollout waits for the operator.
	paused bool
}

// serviceFailure is a service that does not run as wanted.
type serviceFailure struct {
	service, node string
	report        *v1.ServiceReport
}

// failsCheck reports whether the service answers, and is sick for another signal.
func (x serviceFailure) failsCheck() bool {
	return x.report.GetState() == v1.ServiceState_SERVICE_STATE_SERVING && health.OfReport(x.report).Sick
}

// hasFailed reports whether the service was tried and is sick. Otherwise its start has not ended.
func (x serviceFailure) hasFailed() bool {
	return x.report.GetState() == v1.ServiceState_SERVICE_STATE_FAILING || x.failsCheck()
}

// failing lists the services that should serve, but have failed, or have used up the
// time allowed for a start.
func failing(nodes []*v1.Node, policy *v1.Policy, now time.Time) (out []serviceFailure) {
	for _, n := range nodes {
		if n.GetState() == v1.NodeState_NODE_STATE_DOWN {
			continue
		}
		for _, a := range n.GetAssignments() {
			if a.GetWanted() != v1.Wanted_WANTED_SERVING || record.Ready(n, a.GetService()) || record.Unplaced(n, a.GetService()) {
				continue
			}
			x := serviceFailure{a.GetService(), n.GetId(), record.Report(n, a.GetService())}
			if x.hasFailed() || !record.MayStillStart(n, a, x.report, policy, now) {
				out = append(out, x)
			}
		}
	}
	return out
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
	f.poolsWithSpares = at.poolsWithSpares
	view := in.cluster().Rollout(in.effective(), at.target)
	step := rollout.Next(view)
	f.moves, f.held = step.Moves, step.Held
	step.WaitForBalancers(view)
	waiting := slices.DeleteFunc(slices.Clone(step.Waiting), leftToOperator)
	f.waiting = slices.DeleteFunc(slices.Clone(waiting), f.alreadyReported)
	s.Settled = f.settled(s, in, waiting)
	s.Rollout = rolloutOf(in, at.target, waiting)
}

// heldRepair returns why the first repair that a restraint delays must wait, or nil.
func (f *facts) heldRepair() *v1.Reason {
	for _, h := range f.held {
		if h.Move.GetCause() == v1.Cause_CAUSE_REPAIR {
			return h.Why
		}
	}
	return nil
}

// leftToOperator reports whether a move is not made because its node only observes.
// Roster does not wait for such moves, since the operator has not let it manage the
// node yet.
func leftToOperator(r *v1.Reason) bool {
	return r.GetCode() == reasons.MoveHeld && slices.ContainsFunc(r.GetDetails(), func(why *v1.Reason) bool { return why.GetCode() == reasons.NodeObserves })
}

// alreadyReported reports whether r would repeat another sentence of the status: that a
// service is not ready, a node is down, or the rollout is paused.
func (f *facts) alreadyReported(r *v1.Reason) bool {
	switch r.GetCode() {
	case reasons.SenderFault, reasons.ServiceHasGrade:
		return true
	case reasons.ChangesWaitForNode:
		return r.GetArgs()["state"] == "down"
	case reasons.StartsPending, reasons.DrainsPending:
		return f.paused
	case reasons.MoveHeld:
		return slices.ContainsFunc(r.GetDetails(), func(why *v1.Reason) bool { return why.GetCode() == reasons.RolloutPaused })
	case reasons.ServiceFails, reasons.ServiceCheckFails, reasons.ServiceNotReady, reasons.ServiceStartLate, reasons.ServiceStarting, reasons.ServiceDrained,
		reasons.ServiceInBackoff:
		return slices.ContainsFunc(f.failing, func(x serviceFailure) bool {
			return x.service == r.GetArgs()["service"] && x.node == r.GetArgs()["node"]
		})
	}
	return false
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
