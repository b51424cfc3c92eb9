package incident

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"roster/internal/explain"
	"roster/internal/maintenance"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/server/status/problems"
)

// fault is the part of a finding that concerns one node, one member or one other subject. A finding may
// have nodes that failed hours apart, so incidents consist of faults.
type fault struct {
	// key stays the same while the fault lasts, also when its cause becomes better known.
	key string
	// node may be empty.
	node     string
	isMember bool
	*origin
	onset
}

// origin is what the faults of one finding share.
type origin struct {
	kind  v1.IncidentKind
	cause *v1.Reason
	// effects has at least one.
	effects, obstacles []*v1.Reason
	// signature is the result of signatureOf.
	signature string
	// firstStart means that some service may be starting for the first time.
	firstStart bool
}

func (o *origin) effect() *v1.Reason { return explain.WorstEffect(o.effects...) }

// serviceFaults all say that a node does not serve. One outage of a node goes through several of them.
var serviceFaults = []string{
	reasons.NodeSuspect, reasons.NodeDown, reasons.SafeModeSilent, reasons.DaemonFails, reasons.ServiceHasGrade, reasons.ObservationUnknown,
	reasons.UserHostLost, reasons.UserHostSilent, reasons.UserHostFails, reasons.UsersStillOpen, reasons.VerifyFails, reasons.BalancerCannotUse,
	reasons.NodeFailsTest,
}

// consequences can have their own findings for a moment before and after that of their cause.
var consequences = []string{
	reasons.FloorBroken, reasons.FloorNotReached, reasons.FloorShort, reasons.PoolShort, reasons.StandInServes, reasons.ServiceInBackoff,
	reasons.SafeModeOn, reasons.UsersArrive, reasons.NoNodeForUsers, reasons.UsersWithoutNode, reasons.PoolOverloaded, reasons.NodesOverloaded,
}

// symptoms show that something is wrong before Roster knows what.
var symptoms = []string{
	reasons.NodeSuspect, reasons.ObservationUnknown, reasons.ServiceHasGrade, reasons.UserHostLost, reasons.UserHostFails,
	reasons.UsersStillOpen, reasons.VerifyFails, reasons.BalancerCannotUse,
	reasons.MembersSilent, reasons.MemberSilent, reasons.MemberUnreached,
}

// isSilence reports whether a cause is a host that is not heard. That is another fault than a sick daemon there.
func isSilence(cause *v1.Reason) bool {
	return lacksAgent(cause) || explain.Is(cause, reasons.NodeSuspect, reasons.NodeDown, reasons.SafeModeSilent, reasons.UserHostLost,
		reasons.MembersSilent, reasons.MemberUnreached)
}

// lacksAgent reports whether a daemon has ended together with its agent. Its node is about to be down.
func lacksAgent(cause *v1.Reason) bool { return cause.GetArgs()["agent_gone"] != "" }

// weight is greater for a cause that explains more.
func weight(cause *v1.Reason) int {
	switch {
	case explain.Is(cause, consequences...):
		return 0
	case explain.Is(cause, symptoms...), lacksAgent(cause):
		return 1
	}
	return 2
}

func isOfMembers(cause *v1.Reason) bool {
	return explain.Is(cause, reasons.MembersSilent, reasons.MemberSilent, reasons.MemberUnreached)
}

// patience returns how long a fault must last to be recorded. Agents and members restart, and services
// start for the first time, without any harm.
func (o *origin) patience() time.Duration {
	switch {
	case weight(o.cause) == 0 && o.firstStart:
		return 30 * time.Second
	case isOfMembers(o.cause):
		return 15 * time.Second
	case weight(o.cause) == 0, explain.Is(o.cause, reasons.NodeSuspect, reasons.ObservationUnknown, reasons.IncidentDrain):
		return 5 * time.Second
	case o.kind == Fault && explain.Is(o.effect(), reasons.EffectNone, reasons.EffectUnknown):
		return 5 * time.Second
	}
	return 0
}

// faultsIn returns the faults and the planned work in a status, the worst first.
func faultsIn(s *v1.Status, nodes Nodes) (all []fault) {
	for _, f := range s.GetFindings() {
		needsOperator := f.GetSeverity() >= problems.Degraded || f.GetCause().GetCode() == reasons.MaintenanceStopped
		if needsOperator && len(f.GetEffects()) > 0 && !f.GetPlanned() && !onlyStarts(f) {
			all = append(all, faultsOf(s, f, nodes)...)
		}
	}
	return append(all, plannedWork(s)...)
}

// onlyStarts reports whether a finding says only that a first start has not ended. One that fails has another cause.
func onlyStarts(f *v1.Finding) bool {
	worst := explain.WorstEffect(f.GetEffects()...)
	if explain.Is(f.GetCause(), reasons.UsersWithoutNode) {
		return explain.Is(worst, reasons.EffectNotStarted)
	}
	return explain.Is(f.GetCause(), reasons.FloorNotReached) && !explain.FailsClients(worst)
}

func faultsOf(s *v1.Status, f *v1.Finding, nodes Nodes) (all []fault) {
	o := &origin{
		kind:       Fault,
		cause:      stored(f.GetCause()),
		effects:    slice.Map(f.GetEffects(), stored),
		obstacles:  slice.Map(slice.Filter(f.GetActions(), isObstacle), stored),
		signature:  signatureOf(f.GetCause(), nodes),
		firstStart: startsFirst(s),
	}
	about := f.GetSubject()
	o.obstacles = append(o.obstacles, flapsOf(s, about.GetNodes())...)
	class := o.cause.GetCode() + o.cause.GetArgs()["warning"]
	if explain.Is(o.cause, serviceFaults...) {
		class = "node"
	}
	for _, node := range about.GetNodes() {
		all = append(all, fault{key: class + " " + node, node: node, origin: o})
	}
	for _, member := range about.GetMembers() {
		all = append(all, fault{key: "member " + member, isMember: true, origin: o})
	}
	if len(all) == 0 {
		all = append(all, fault{key: o.cause.GetCode() + " " + cmp.Or(about.GetPool(), about.GetStore(), about.GetOther()), origin: o})
	}
	return all
}

// startsFirst reports whether some service has not reached its floor yet. A floor of 0 cannot show that, so
// the rollout of the first topology counts too. A drain also runs as a rollout, but its outage is real.
func startsFirst(s *v1.Status) bool {
	r := s.GetRollout()
	isFirstRollout := r.GetRevision() == 1 && r.GetState() != v1.RolloutState_ROLLOUT_STATE_DONE
	if isFirstRollout && !slices.ContainsFunc(s.GetNodes(), isDrained) {
		return true
	}
	return slices.ContainsFunc(s.GetProblems(), func(p *v1.Problem) bool { return explain.Is(p.GetCause(), reasons.FloorNotReached) })
}

func isDrained(row *v1.NodeStatus) bool { return row.GetDrained() || row.GetBeingDrained() }

// flapsOf returns the warnings of agents whose check flaps.
func flapsOf(s *v1.Status, nodes []string) (all []*v1.Reason) {
	for _, cause := range slice.Map(s.GetProblems(), (*v1.Problem).GetCause) {
		if explain.Flaps(cause) && slices.Contains(nodes, cause.GetArgs()["node"]) {
			all = append(all, stored(cause))
		}
	}
	return all
}

// isObstacle reports whether an action of a finding says why Roster does not repair it.
func isObstacle(action *v1.Reason) bool {
	switch action.GetCode() {
	case reasons.RepairHeld, reasons.NoReplacement:
		return true
	case reasons.NodesStandIn:
		return action.GetArgs()["none"] != ""
	case reasons.UserHostLost:
		return len(action.GetDetails()) > 0
	}
	return explain.Flaps(action)
}

// plannedWork returns the running maintenance, and the drains beside it. Their harm to users is a fault.
func plannedWork(s *v1.Status) (all []fault) {
	m, none := s.GetMaintenance(), []*v1.Reason{reasons.New(reasons.EffectNone)}
	if m.GetState() == maintenance.Running {
		cause := reasons.With(reasons.New(reasons.IncidentMaintenance, "count", reasons.Number(len(m.GetNodes())), "actor", m.GetActor()), m.GetReason())
		all = append(all, fault{key: "maintenance " + reasons.Number(m.GetId()), origin: &origin{signature: cause.GetCode(), kind: Planned, cause: cause, effects: none}})
	}
	for _, row := range s.GetNodes() {
		if isDrained(row) && maintenance.Find(m, row.GetId()) == nil {
			cause := reasons.New(reasons.IncidentDrain, "nodes", row.GetId())
			all = append(all, fault{key: "drain " + row.GetId(), node: row.GetId(), origin: &origin{signature: cause.GetCode(), kind: Planned, cause: cause, effects: none}})
		}
	}
	return all
}

// stored returns a reason as an event keeps it: without its text, and without distances from now.
func stored(r *v1.Reason) *v1.Reason {
	args := maps.Clone(r.GetArgs())
	delete(args, "age")
	delete(args, "left")
	return &v1.Reason{Code: r.GetCode(), Args: args, Details: slice.Map(r.GetDetails(), stored)}
}
