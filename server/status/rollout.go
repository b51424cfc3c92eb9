package status

import (
	"google.golang.org/protobuf/proto"

	"roster/client/identity"
	"roster/fsm"
	"roster/fsm/placement"
	"roster/fsm/rollout"
	"roster/proto/duration"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/status/problems"
	"roster/server/status/review"
)

// Rollout returns the operator's last order and its progress. It is computed from the
// state, so every member returns the same.
func Rollout(in Input) *v1.Rollout {
	state, top := in.State, in.effective()
	if !state.RolloutOrder().GetOpen() || top == nil {
		return rolloutOf(in, nil, nil)
	}
	in.Now = state.Later(in.Now)
	cluster := in.cluster()
	target, err := placement.Place(cluster.Placement(top))
	if err != nil {
		return rolloutOf(in, nil, []*v1.Reason{nothingPlaced(err)})
	}
	view := cluster.Rollout(top, target)
	step := rollout.Next(view)
	step.WaitForBalancers(view)
	review.HoldDrains(&step, view, state)
	return rolloutOf(in, target, step.Waiting)
}

// nothingPlaced returns the reason for a topology whose rules contradict each other.
func nothingPlaced(err error) *v1.Reason {
	return reasons.With(reasons.New(reasons.NothingPlaced), reasons.Quote(err.Error()))
}

// rolloutOf does the same as Rollout for callers that already have the placement.
func rolloutOf(in Input, target *placement.Target, waiting []*v1.Reason) *v1.Rollout {
	order := in.State.RolloutOrder()
	r := &v1.Rollout{State: rolloutState(order), Revision: in.State.Topology().GetRevision(), Order: order.GetOrder()}
	r.Reverted = reverted(in)
	if !order.GetOpen() {
		return r
	}
	r.FromRevision, r.Pause, r.Canary, r.AllowBelowFloor = order.GetFromRevision(), order.GetPause(), order.GetCanary(), order.GetAllowBelowFloor()
	r.Waiting = waiting
	if why := canaryWaits(in.State, in.Now); why != nil {
		r.Waiting = append([]*v1.Reason{why}, waiting...)
		r.Canary = proto.CloneOf(r.GetCanary())
		r.Canary.PromoteTime = nil // nobody knows when the other nodes follow
	}
	if target != nil {
		r.Starts, r.Stops = movesLeft(in.effective(), in.State.Nodes(), target)
	}
	return r
}

func rolloutState(order *storev1.RolloutOrder) v1.RolloutState {
	switch {
	case order.GetOrder() == 0:
		return v1.RolloutState_ROLLOUT_STATE_UNSPECIFIED
	case !order.GetOpen():
		return v1.RolloutState_ROLLOUT_STATE_DONE
	case order.GetPause() != nil:
		return v1.RolloutState_ROLLOUT_STATE_PAUSED
	case order.GetAborting():
		return v1.RolloutState_ROLLOUT_STATE_ABORTING
	case order.GetCanary() != nil:
		return v1.RolloutState_ROLLOUT_STATE_CANARY
	default:
		return v1.RolloutState_ROLLOUT_STATE_RUNNING
	}
}

// movesLeft counts the services that must still be started and stopped on running
// nodes, including those that are held back now. It does not simulate a plan. That
// would cost more and give the same numbers.
func movesLeft(top *v1.Topology, nodes []*v1.Node, target *placement.Target) (starts, stops uint32) {
	wanted, allStandIns := target.Wanted(top), target.StandInServices()
	for _, n := range nodes {
		if isDown(n) {
			continue
		}
		slots, standIns := wanted[n.GetId()], allStandIns[n.GetId()]
		missing := len(slots)
		for service := range standIns {
			if slots[service] == "" {
				missing++
			}
		}
		for _, a := range n.GetAssignments() {
			if slots[a.GetService()] == "" && standIns[a.GetService()] == "" {
				stops++
			} else {
				missing--
			}
		}
		starts += uint32(missing)
	}
	return starts, stops
}

// CanaryFailed reports whether the canary nodes failed, so that the operator must
// decide how the rollout continues.
func CanaryFailed(r *v1.Rollout) bool {
	return r.GetPause() != nil && (r.GetCanary().GetFailure() != nil || r.GetPause().GetActor() == "")
}

// canary returns what a running rollout waits for, apart from its moves.
func (t *sources) canary() (all []*problem) {
	r := t.s.GetRollout()
	revision := reasons.Number(r.GetRevision())
	if r.GetState() == v1.RolloutState_ROLLOUT_STATE_ABORTING {
		all = notes(reasons.New(reasons.RolloutAborting, "revision", revision))
	}
	var why *v1.Reason
	switch c := r.GetCanary(); {
	case c == nil, r.GetPause() != nil, t.f.outside.canaryWaits != nil:
		return all
	case len(c.GetNodes()) == 0:
		why = reasons.New(reasons.CanaryBegins, "revision", revision)
	case t.canAct() && c.GetPromoteTime() != nil:
		why = reasons.New(reasons.CanaryRuns, t.until(c.GetPromoteTime(), "revision", revision, "nodes", reasons.List(c.GetNodes()))...)
	default:
		bake := duration.Seconds(t.f.policy.GetRollout().GetBake().AsDuration())
		why = reasons.New(reasons.CanaryRuns, "revision", revision, "nodes", reasons.List(c.GetNodes()), "duration", bake)
	}
	return append(all, note(why).Is(canaryOrPause))
}

// pause returns a paused rollout. After a failed canary, the next step is to go back.
func (t *sources) pause() []*problem {
	r := t.s.GetRollout()
	if r.GetPause() == nil {
		return nil
	}
	why, failure := rollout.PauseReason(r.GetPause()), r.GetCanary().GetFailure()
	if !t.f.hasOtherSource(failure) {
		reasons.With(why, failure)
	}
	back := ""
	if !t.in.State.RolloutOrder().GetAborting() && r.GetFromRevision() != 0 && r.GetFromRevision() != r.GetRevision() {
		back = reasons.Number(r.GetFromRevision())
	}
	p := faultIf(CanaryFailed(r), why).Advises(reasons.New(reasons.FixResumeRollout, "revision", back))
	p.Is(canaryOrPause).Follows(lossOfNode(namedIn(failure)...)...)
	p.Adds = problems.Addition{Actions: present(bare(why)), Rank: rankStoppedWork}
	if CanaryFailed(r) && back != "" {
		p.Fix.Step = run("roster rollout abort")
		p.Adds.Next = always(p.Fix.Step)
	}
	return present(p)
}

// reverted returns a reason if the current revision is an automatic rollback after a
// failed canary, and otherwise nil. The details come from the event that has the same
// index as the revision. They are missing once that event is deleted.
func reverted(in Input) *v1.Reason {
	now := in.State.Topology()
	if now.GetRollbackOf() == 0 || now.GetIndex() == 0 {
		return nil
	}
	failed := isMember(now.GetActor())
	var why *v1.Reason
	events, _, err := in.State.Events(now.GetIndex()-1, 1) // gets all events of this index; an error means that they were deleted
	for _, e := range events {
		if err == nil && e.GetIndex() == now.GetIndex() && e.GetKind() == fsm.EventCanaryFailed {
			failed, why = true, e.GetReason()
		}
	}
	if !failed {
		return nil
	}
	return reasons.With(reasons.New(reasons.CanaryReverted, "revision", reasons.Number(now.GetRevision()-1),
		"restored", reasons.Number(now.GetRollbackOf()), "current", reasons.Number(now.GetRevision())), why)
}

// isMember reports whether author is the identity of a member. A member writes a revision
// only when the leader rolls back after a failed canary.
func isMember(author string) bool {
	who, err := identity.Parse(author)
	return err == nil && who.Role == identity.Member
}
