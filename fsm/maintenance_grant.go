package fsm

import (
	"slices"

	"roster/fsm/floor"
	"roster/fsm/freeze"
	"roster/internal/maintenance"
	"roster/internal/node"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// advanceMaintenance stores the leader's decision about one node. For a drain and a grant, it
// checks the rules again, because an operator's command may have come first.
func (d *draft) advanceMaintenance(c *storev1.AdvanceMaintenance) *storev1.Result {
	if refusal := d.otherRun(c.GetRun()); refusal != nil {
		return refusal
	}
	e, n := maintenance.Find(d.maintenance, c.GetNode()), d.nodes.get(c.GetNode())
	if c.GetGiveBack() {
		return d.giveBackIfUntouched(n, c.GetWaiting())
	}
	if e == nil || e.GetPhase() != c.GetPhase() || e.GetFailure() != nil || !d.mayFollow(c, n) {
		return refused(codeAborted, reasons.ChangedWhilePlanning)
	}
	if c.GetMoveQueue() != nil {
		return d.moveForMaintenance(e, c.GetMoveQueue())
	}
	takes := c.GetNextPhase() != c.GetPhase() && (c.GetNextPhase() == maintenance.Draining || c.GetNextPhase() == maintenance.Working)
	if takes {
		if why := d.againstTaking(c, n); why != nil {
			return &storev1.Result{Refusal: &storev1.Refusal{Code: codeFailedPrecondition, Reason: why}}
		}
	}
	m := d.editMaintenance()
	e = maintenance.Find(m, c.GetNode())
	if takes {
		e.Members, m.Voters = d.knownMembers(d.stopWith(c, n)), d.knownMembers(c.GetFacts().GetVoters())
	}
	switch {
	case c.GetFailure() != nil:
		d.failNode(e, boundReason(c.GetFailure()))
	case c.GetNextPhase() != c.GetPhase():
		d.enterPhase(e, c.GetNextPhase())
	default:
		e.DeadlineTime, e.ReadyTime, e.Waiting = c.GetDeadlineTime(), c.GetReadyTime(), boundReason(c.GetWaiting())
	}
	if len(maintenance.In(m, maintenance.Done)) == len(m.GetNodes()) {
		m.State, m.EndTime, m.AskTime = v1.MaintenanceState_MAINTENANCE_STATE_DONE, d.env.GetTime(), nil
		d.emit(&v1.Event{Kind: EventMaintenanceDone})
	}
	return &storev1.Result{Changed: true}
}

// giveBackIfUntouched gives a node back, unless an operator or a grant has come first.
func (d *draft) giveBackIfUntouched(n *v1.Node, why *v1.Reason) *storev1.Result {
	if !maintenance.MayGiveBack(d.maintenance, n) {
		return refused(codeAborted, reasons.ChangedWhilePlanning)
	}
	d.giveBack(maintenance.Find(d.editMaintenance(), n.GetId()), boundReason(why))
	return &storev1.Result{Changed: true}
}

// mayFollow reports whether the leader may make this change of phase. It never ends the caller's work.
func (d *draft) mayFollow(c *storev1.AdvanceMaintenance, n *v1.Node) bool {
	switch {
	case c.GetPhase() == maintenance.Done:
		return false
	case n == nil || n.GetRenamedTo() != "":
		return c.GetNextPhase() == maintenance.Done && c.GetFailure() == nil
	case c.GetPhase() == maintenance.Working && d.maintenance.GetSettings().GetWork() != maintenance.Restart:
		return false
	case c.GetFailure() != nil:
		return c.GetNextPhase() == c.GetPhase() && c.GetPhase() != maintenance.Pending
	}
	return c.GetNextPhase() == c.GetPhase() || c.GetNextPhase() == c.GetPhase()+1
}

// againstTaking returns why a node may not be drained or granted now, or nil.
func (d *draft) againstTaking(c *storev1.AdvanceMaintenance, n *v1.Node) *v1.Reason {
	m, grant := d.maintenance, c.GetNextPhase() == maintenance.Working
	if m.GetState() != maintenance.Running || !maintenance.Asked(m, d.now()) || node.Observes(n) || n.GetState() != v1.NodeState_NODE_STATE_UP ||
		grant && !maintenance.InPlace(m) && !ReadyForWork(n) || !grant && maintenance.Full(m) {
		return reasons.New(reasons.ChangedWhilePlanning)
	}
	if why := freeze.MaintenanceHold(d.safeMode, d.freezes.list(), n, d.now()); why != nil {
		return why
	}
	if why := d.brokenFloor(); why != nil {
		return why
	}
	facts := c.GetFacts()
	return maintenance.Quorum{
		Members: d.members.list(), Voters: facts.GetVoters(), Unavailable: facts.GetUnavailable(),
		Spoken: append(maintenance.DrainedMembers(m, d.nodes.list(), n.GetId()), facts.GetOnDrained()...),
	}.Without(d.stopWith(c, n))
}

// BrokenFloor returns the first floor that has too few ready nodes, or nil. A maintenance takes
// no node until all floors hold.
func (s *State) BrokenFloor() *v1.Reason { return s.brokenFloor() }

func (c *core) brokenFloor() *v1.Reason {
	for _, key := range sortedKeys(c.floors) {
		if f := c.floors[key]; c.ready[key] < f.GetFloor() {
			ready := reasons.Number(c.ready[key])
			return reasons.New(reasons.StopUnderFloor, "service", f.GetService(), "part", floor.PartName(f.GetWhere()), "before", ready, "ready", ready, "floor", reasons.Number(f.GetFloor()))
		}
	}
	return nil
}

// stopWith returns the members that the work on a node may stop.
func (d *draft) stopWith(c *storev1.AdvanceMaintenance, n *v1.Node) []string {
	if d.maintenance.GetSettings().GetWork() == maintenance.Restart {
		return nil
	}
	return slices.Concat(maintenance.MembersOf(d.maintenance, n), c.GetFacts().GetOnHost())
}

// againstDrain refuses an operator's drain or undrain that conflicts with the maintenance. It
// returns nil otherwise.
func (d *draft) againstDrain(n *v1.Node, c *storev1.DrainNode) *storev1.Result {
	m := d.maintenance
	e := maintenance.Find(m, n.GetId())
	hasItsTurn := e.GetPhase() == maintenance.Draining || maintenance.Granted(e)
	mustStayDrained := hasItsTurn && !maintenance.InPlace(m) && e.GetFailure() == nil
	if !c.GetDrained() && mustStayDrained {
		return refused(codeFailedPrecondition, reasons.MaintenanceHasNode, "node", n.GetId())
	}
	if !c.GetDrained() || c.GetAllowStop() || n.GetSettings().GetDrain() != nil || len(maintenance.GrantedMembers(m)) == 0 {
		return nil
	}
	spoken := append(maintenance.GrantedMembers(m), maintenance.DrainedMembers(m, d.nodes.list(), n.GetId())...)
	why := maintenance.Quorum{Members: d.members.list(), Voters: m.GetVoters(), Spoken: spoken}.Without(maintenance.MembersOf(m, n))
	if why == nil {
		return nil
	}
	return &storev1.Result{Refusal: &storev1.Refusal{Code: codeFailedPrecondition, Reason: reasons.With(reasons.New(reasons.DrainBesideGrant), why)}}
}
