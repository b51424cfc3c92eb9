package stop

import (
	"slices"

	"roster/fsm/freeze"
	"roster/internal/health"
	"roster/internal/maintenance"
	"roster/internal/node"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// checkRemoval adds why a node cannot be drained and removed. It does not matter whether its daemons would start again.
func (s Site) checkRemoval(a *Answer, n *v1.Node) {
	a.add(false, node.LocalMailboxes(n), node.Stranded(n), whyNoDrain(n))
	if e := maintenance.Find(s.Maintenance, n.GetId()); e.GetPhase() == maintenance.Draining || maintenance.Granted(e) || maintenance.MayRunOn(s.Maintenance, n) {
		a.add(false, reasons.New(reasons.MaintenanceActive, "actor", s.Maintenance.GetActor()))
	}
	for _, source := range s.Cluster.Nodes {
		if node.RunningQueueMove(source).GetTo() == n.GetId() { // it may get mail after its last report
			a.add(false, reasons.New(reasons.QueueMoveRuns, "node", source.GetId(), "to", n.GetId()))
		}
	}
	if health.GoesOnSending(n) {
		a.Warnings = append(a.Warnings, reasons.New(reasons.GoesOnSending, "node", n.GetId()))
	}
}

// whyNoDrain returns why the agent of a node would not end its services, or nil.
func whyNoDrain(n *v1.Node) *v1.Reason {
	for _, a := range n.GetAssignments() {
		if !node.Live(n) {
			return reasons.New(reasons.NodeDown, "node", n.GetId())
		}
		if why := freeze.ForbiddenByNode(n, &v1.Move{Node: n.GetId(), Service: a.GetService(), Action: v1.Action_ACTION_DRAIN}); why != nil {
			return why
		}
	}
	return nil
}

// checkRemovalOfMembers adds whether the other members can do without those of the answer. A removal lowers the
// number of voters, so it differs from a stop.
func (s Site) checkRemovalOfMembers(a *Answer, nodes []string) {
	if !slices.ContainsFunc(a.Members, func(id string) bool { return slices.Contains(s.Voters, id) }) {
		return
	}
	q := s.presentQuorum()
	q.Spoken = s.onDrained(nodes)
	against, warning := q.CheckRemoval(a.Members)
	a.add(false, against)
	if warning != nil {
		a.Warnings = append(a.Warnings, warning)
	}
}
