package fsm

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	"roster/fsm/schema"
	"roster/internal/maintenance"
	"roster/internal/node"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// Maintenance returns the current maintenance, or the last one, or nil.
func (s *State) Maintenance() *v1.Maintenance { return s.maintenance }

// startMaintenance stores a maintenance. It changes no node: the leader does that later.
func (d *draft) startMaintenance(c *storev1.StartMaintenance) *storev1.Result {
	settings, err := maintenance.Settings(c.GetSettings())
	if count := len(c.GetNodes()); count == 0 || count > maintenance.MaxNodes || len(slices.Compact(slices.Sorted(slices.Values(c.GetNodes())))) < count {
		err = fmt.Errorf("a maintenance has 1 to %d different nodes, and this one names %d; fix: choose others with --nodes", maintenance.MaxNodes, count)
	}
	if err := cmp.Or(err, checkText("reason", c.GetReason(), maxText), checkText("program", c.GetProgram(), maxText)); err != nil {
		return invalid(err)
	}
	if maintenance.Active(d.maintenance) {
		return refused(codeFailedPrecondition, reasons.MaintenanceActive, "actor", d.maintenance.GetActor())
	}
	m := &v1.Maintenance{
		Id: d.index, Run: d.index, State: maintenance.Running, Settings: settings, Actor: d.env.GetCaller(), Reason: reasons.Quote(c.GetReason()),
		CreateTime: d.env.GetTime(), AskTime: d.env.GetTime(), Program: c.GetProgram(),
	}
	for _, id := range c.GetNodes() {
		if d.nodes.get(id) == nil {
			return noNode(id)
		}
		m.Nodes = append(m.Nodes, &v1.MaintenanceNode{
			Node: id, Phase: maintenance.Pending, ChangeTime: d.env.GetTime(), AllowStop: slices.Contains(c.GetOutages(), id),
			Pools: d.formerPools(d.nodes.get(id)),
		})
	}
	if d.since(schema.Third) {
		d.noteUnchecked(m)
	}
	if d.since(schema.Fourth) {
		m.KnownEvidence = d.knownEvidence()
	}
	if err := copyAcceptedGrades(m, c.GetAcceptedGrades()); err != nil {
		return invalid(err)
	}
	d.maintenance = m
	message := reasons.OfEvent(EventMaintenanceStarted, "count", reasons.Number(len(m.GetNodes())), "program", m.GetProgram(), "no_drain", reasons.Flag(settings.GetNoDrain()))
	d.emit(&v1.Event{Kind: EventMaintenanceStarted, Reason: m.GetReason(), Message: message})
	return &storev1.Result{Changed: true}
}

// copyAcceptedGrades gives the nodes of a new maintenance the grades that its proposer has computed.
func copyAcceptedGrades(m *v1.Maintenance, grades []*v1.ServiceGrade) error {
	for _, g := range grades {
		e := maintenance.Find(m, g.GetNode())
		if e == nil {
			return fmt.Errorf("a grade is accepted for %.80q, which is not in the maintenance", g.GetNode())
		}
		if e.AcceptedGrades == nil {
			e.AcceptedGrades = map[string]v1.Grade{}
		}
		e.AcceptedGrades[g.GetService()] = g.GetGrade()
	}
	return nil
}

// noteUnchecked sets the unchecked services of a new maintenance's nodes.
func (d *draft) noteUnchecked(m *v1.Maintenance) {
	known := map[string]bool{} // for each service that runs, whether its health is known on some node
	for _, n := range d.nodes.list() {
		for _, r := range n.GetReports() {
			if node.Live(n) && r.GetState() == v1.ServiceState_SERVICE_STATE_SERVING {
				known[r.GetService()] = known[r.GetService()] || !node.IsUnknown(r, v1.Observed_OBSERVED_HEALTH)
			}
		}
	}
	for _, service := range slices.Sorted(maps.Keys(known)) {
		for _, e := range m.GetNodes() {
			if !known[service] || node.IsUnknown(node.Report(d.nodes.get(e.GetNode()), service), v1.Observed_OBSERVED_HEALTH) {
				e.UncheckedServices = append(e.UncheckedServices, service)
			}
		}
	}
}

// otherRun refuses a command that does not belong to the current run. It returns nil otherwise.
func (d *draft) otherRun(run uint64) *storev1.Result {
	switch {
	case !maintenance.Active(d.maintenance):
		return refused(codeFailedPrecondition, reasons.NoMaintenance)
	case run != d.maintenance.GetRun():
		return refused(codeFailedPrecondition, reasons.MaintenanceResumed, "actor", d.maintenance.GetActor())
	}
	return nil
}

// editMaintenance replaces the maintenance with a copy that the caller may change.
func (d *draft) editMaintenance() *v1.Maintenance {
	d.maintenance = proto.CloneOf(d.maintenance)
	return d.maintenance
}

// askMaintenance records that the caller is connected, or has left.
func (d *draft) askMaintenance(c *storev1.AskMaintenance) *storev1.Result {
	if refusal := d.otherRun(c.GetRun()); refusal != nil {
		return refusal
	}
	m := d.editMaintenance()
	if m.AskTime = d.env.GetTime(); c.GetLeave() {
		m.AskTime = nil
	}
	return &storev1.Result{Changed: true}
}

// reportMaintenance ends a grant with the caller's result.
func (d *draft) reportMaintenance(c *storev1.ReportMaintenance) *storev1.Result {
	if _, known := v1.MaintenanceOutcome_name[int32(c.GetOutcome())]; !known || c.GetOutcome() == v1.MaintenanceOutcome_MAINTENANCE_OUTCOME_UNSPECIFIED {
		return invalid(errors.New("outcome is missing or unknown; fix: use succeeded, failed or disconnected"))
	}
	if refusal := d.otherRun(c.GetRun()); refusal != nil {
		return refusal
	}
	work := d.maintenance.GetSettings().GetWork()
	if e := maintenance.Find(d.maintenance, c.GetNode()); e.GetPhase() != maintenance.Working || e.GetFailure() != nil || work == maintenance.Restart {
		return refused(codeFailedPrecondition, reasons.MaintenanceNotGranted, "node", clip(c.GetNode()))
	}
	e := maintenance.Find(d.editMaintenance(), c.GetNode())
	e.Outcome, e.NoReboot = c.GetOutcome(), c.GetNoReboot() && c.GetOutcome() == v1.MaintenanceOutcome_MAINTENANCE_OUTCOME_SUCCEEDED
	if e.GetOutcome() == v1.MaintenanceOutcome_MAINTENANCE_OUTCOME_SUCCEEDED ||
		e.GetOutcome() == v1.MaintenanceOutcome_MAINTENANCE_OUTCOME_DISCONNECTED && work == maintenance.Reboot {
		d.enterPhase(e, maintenance.Returning)
	} else {
		d.failNode(e, reasons.With(reasons.New(reasons.WorkFailed, "node", e.GetNode()), reasons.Quote(clip(c.GetDetail()))))
	}
	return &storev1.Result{Changed: true}
}

// resumeMaintenance begins a new run. Work that failed or has no result needs a new grant, so floors
// and the quorum are checked again. A host that only came back late is not worked on again.
func (d *draft) resumeMaintenance(c *storev1.ResumeMaintenance) *storev1.Result {
	if err := checkText("program", c.GetProgram(), maxText); err != nil {
		return invalid(err)
	}
	switch m := d.maintenance; {
	case !maintenance.Active(m), c.GetId() != 0 && c.GetId() != m.GetId():
		return refused(codeFailedPrecondition, reasons.NoMaintenance)
	case maintenance.Connected(m, d.now()):
		return refused(codeFailedPrecondition, reasons.MaintenanceConnected, "actor", m.GetActor())
	}
	m := d.editMaintenance()
	m.State, m.Run, m.Actor, m.AskTime = maintenance.Running, d.index, d.env.GetCaller(), d.env.GetTime()
	m.Program = c.GetProgram()
	d.emit(&v1.Event{Kind: EventMaintenanceResumed, Message: reasons.OfEvent(EventMaintenanceResumed, "program", m.GetProgram())})
	for _, e := range m.GetNodes() {
		n := d.nodes.get(e.GetNode())
		notRebooted := n.GetState() == v1.NodeState_NODE_STATE_UP && maintenance.LacksReboot(m, e, n)
		switch {
		case e.GetFailure() == nil && e.GetPhase() != maintenance.Working:
		case e.GetFailure() == nil && maintenance.Undoes(e): // the new caller repeats the undo
			d.enterPhase(e, maintenance.Working)
		case e.GetPhase() <= maintenance.Draining, e.GetPhase() == maintenance.Returning && !notRebooted:
			d.enterPhase(e, e.GetPhase())
		default:
			e.Outcome = v1.MaintenanceOutcome_MAINTENANCE_OUTCOME_FAILED
			d.enterPhase(e, maintenance.Draining)
		}
	}
	return &storev1.Result{Changed: true}
}

// abortMaintenance ends the maintenance. It undrains only nodes on which no work has begun.
func (d *draft) abortMaintenance(c *storev1.AbortMaintenance) *storev1.Result {
	if err := checkText("reason", c.GetReason(), maxText); err != nil {
		return invalid(err)
	}
	if !maintenance.Active(d.maintenance) {
		return refused(codeFailedPrecondition, reasons.NoMaintenance)
	}
	d.endMaintenance(reasons.Quote(c.GetReason()), func(e *v1.MaintenanceNode) bool {
		return maintenance.Untouched(e) && e.GetFailure() == nil || d.since(schema.Third) && maintenance.MayGiveBack(d.maintenance, d.nodes.get(e.GetNode()))
	})
	return &storev1.Result{Changed: true}
}

// endMaintenance marks the maintenance as aborted, and gives back the chosen nodes.
func (d *draft) endMaintenance(why *v1.Reason, chosen func(*v1.MaintenanceNode) bool) {
	m := d.editMaintenance()
	d.emit(&v1.Event{Kind: EventMaintenanceAborted, Reason: why})
	for _, e := range m.GetNodes() {
		if chosen(e) {
			d.giveBack(e, nil)
		}
		d.noteEndInPlace(e)
		e.DeadlineTime, e.Waiting = nil, nil
		d.instructAgent(e, agentOrders{})
	}
	m.State, m.EndTime, m.AskTime = v1.MaintenanceState_MAINTENANCE_STATE_ABORTED, d.env.GetTime(), nil
}

// endRestoredMaintenance ends a maintenance that a snapshot brought back. Work may have begun on any of
// its drained nodes since then, so each stays drained until its agent reports that it serves.
func (d *draft) endRestoredMaintenance() {
	if d.since(schema.Third) && maintenance.Active(d.maintenance) {
		d.endMaintenance(reasons.New(reasons.EndedByRestore), func(*v1.MaintenanceNode) bool { return false })
	}
}

// forgetRestoredDrain removes the drain of a maintenance from a node that serves at its first report
// after a restore. Its work has ended, or has not begun.
func (d *draft) forgetRestoredDrain(n *v1.Node) (undrained bool) {
	serves := node.Serves
	if d.since(schema.Fourth) {
		serves = node.Exists
	}
	if d.since(schema.Third) && maintenance.OwnsDrain(n) && slices.ContainsFunc(n.GetReports(), serves) {
		n.Settings = copySettings(n.GetSettings())
		n.Settings.Drain = nil
		d.emit(&v1.Event{Kind: EventNodeUndrain, Node: n.GetId()})
		return true
	}
	return false
}
