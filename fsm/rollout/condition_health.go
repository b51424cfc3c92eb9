package rollout

import (
	"slices"

	"roster/fsm/floor"
	"roster/internal/health"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/proto/enum"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// mayLeave refuses a change that takes a service from a node that package health holds, unless the
// topology or the operator accepts what follows.
func mayLeave(w *wave) rule[change] {
	cluster := w.healthCluster()
	if w.Heard != nil {
		cluster.ChecksPass = false
		cluster.MayHaveEnded = func(n *v1.Node, _ string) bool { return !w.Heard(n.GetId()) }
	}
	departure := once(cluster.Departure)
	return rule[change]{
		check: func(c change) *refusal {
			for _, t := range c.leaving() {
				for _, hold := range departure(t.service).Holds(t.host.Node) {
					if no := w.refusalFor(hold, t); no != nil && c.waitsFor(hold.Kind) {
						return no
					}
				}
			}
			return nil
		},
		observe: func(c change, o outcome) {
			if o != added {
				return
			}
			for _, t := range c.leaving() {
				departure(t.service).Leave(t.host.Node)
			}
		},
	}
}

func (f *facts) healthCluster() health.Cluster {
	return health.Cluster{
		Nodes: f.Nodes, DNS: f.Topology.GetDns(), Floors: f.floors, FloorsOf: floor.PartsAmong(f.floors).Keys,
		Revision: &f.Revision, ChecksPass: true,
	}
}

// leaving returns the services that a change drains, or takes away for a restart.
func (c change) leaving() []*task {
	if c.kind == v1.Action_ACTION_DRAIN {
		return []*task{c.task}
	}
	return c.lost
}

// waitsFor reports whether a kind of hold applies to the change. A restart is short, so it may take the
// last node of a store. The condition belowFloor has the floors for restarts.
func (c change) waitsFor(kind health.HoldKind) bool {
	drains := c.kind == v1.Action_ACTION_DRAIN
	switch kind {
	case health.BelowFloor, health.LastOfStore, health.LastInDNS:
		return drains
	case health.FirstCheck, health.WorseForFloor:
		return drains || c.cause != v1.Cause_CAUSE_REPAIR
	}
	return true
}

// refusalFor returns the refusal for a hold of a task, or nil if it is waived.
func (f *facts) refusalFor(hold health.Hold, t *task) *refusal {
	switch {
	case hold.Kind == health.FirstCheck:
		return &refusal{why: hold.Why, temporary: true}
	case f.Restraints.AllowBelowFloor:
		return nil
	case hold.Kind == health.BelowFloor:
		return &refusal{why: hold.Why}
	case hold.Kind == health.LastOfStore:
		return f.keepLast(hold, t)
	case t.host.GetSettings().GetDrain().GetAllowStop():
		return nil
	case hold.Kind == health.LastInDNS:
		return &refusal{why: hold.Why}
	case hold.Kind == health.WorseForStore && !f.keepsClients(t):
		return nil
	}
	return &refusal{why: hold.Why, temporary: true}
}

// keepLast refuses the drain of a store's last node while the target wants another node there, or for an
// operator's drain that accepts no outage.
func (f *facts) keepLast(hold health.Hold, t *task) *refusal {
	store, least := hold.Group.Store, f.floors[t.service]
	if store == node.Local || least == nil {
		return nil
	}
	inStore := func(o *task) bool { return node.Store(o.host.Node, o.service) == store }
	needsNode := slices.ContainsFunc(f.wanted[t.service], inStore) || f.standsInAlone(t)
	if store != "" && least.GetFloor() > 0 && needsNode {
		return &refusal{why: reasons.New(reasons.FloorBlocksMove, "action", enum.Word(v1.Action_ACTION_DRAIN), "service", t.service, "node", t.host.GetId(),
			"ready", "1", "floor", "1", "part", "store="+store)}
	}
	// A stored drain may not say whether they accept an outage.
	drain := t.host.GetSettings().GetDrain()
	if drain == nil || drain.AllowStop == nil || drain.GetAllowStop() {
		return nil
	}
	optional := store == "" && least.GetTarget() == 0
	if optional || health.OnlyNodeMayLeave(hold.Group, least, f.Nodes, node.HasDrain) {
		return nil
	}
	return &refusal{why: hold.Why}
}

// keepsClients reports whether the clients of a task still need a node after its drain. They do not if
// the topology gives up their service or their store.
func (f *facts) keepsClients(t *task) bool {
	if t.host.operatorDrains {
		return f.floors[t.service] != nil
	}
	mailboxes := health.GroupOf(t.host.Node, t.service)
	return f.standsInAlone(t) ||
		slices.ContainsFunc(f.tasks, func(o *task) bool { return o.service == t.service && o.wantedHere() && mailboxes.MayBeOn(o.host.Node) })
}

// standsInAlone reports whether a task stands in for a pool that still has its service, and gets no
// node for it while other nodes of its store are drained.
func (f *facts) standsInAlone(t *task) bool {
	pool := slice.Find(f.Topology.GetPools(), (*v1.Pool).GetName, t.assignment.GetPool())
	if !t.assignment.GetStandIn() || t.host.operatorDrains || !slices.Contains(pool.GetServices(), t.service) {
		return false
	}
	return slices.ContainsFunc(f.hosts, func(h *host) bool {
		return h.operatorDrains && node.Store(h.Node, t.service) == node.Store(t.host.Node, t.service)
	}) &&
		!slices.ContainsFunc(f.tasks, func(o *task) bool { return o.service == t.service && o.wantedHere() && o.pool == pool.GetName() })
}
