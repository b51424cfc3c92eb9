package virtual

import (
	"cmp"
	"fmt"
	"time"

	"roster/fsm/topology"
	"roster/integration/virtual/internal/story"
	"roster/integration/virtual/judge"
	v1 "roster/proto/roster/v1"
)

// ledger has what the operator has ordered for a host. An order can be lost on its way, so only the
// log shows when it takes effect. But the log must show no order that is not here.
type ledger struct {
	drain, cordon                   standingOrder
	maintenance, allowStop, removal bool
	// inPlace is true if its last maintenance was ordered without drains.
	inPlace bool
	// deadline is the shortest one of its drains, or 0.
	deadline time.Duration
	// bake is the shortest one of its maintenances.
	bake time.Duration
	// offered is true if a script has asked for work since the host became empty.
	offered bool
}

// standingOrder is an order that lasts until another one ends it.
type standingOrder struct {
	// given is the latest time at which it may have arrived. ended is when its confirmed end was sent.
	given, ended time.Time
}

func (o *standingOrder) give() { o.given = time.Now().Add(patience) }

// mayHold reports whether an order may be in effect. A restore can bring back one that has ended.
func (w *world) mayHold(o standingOrder) bool {
	return o.given.After(o.ended) || !o.given.IsZero() && len(w.learnt.restores) > 0
}

func (l *ledger) limit(deadline time.Duration) {
	if deadline > 0 {
		l.deadline = min(cmp.Or(l.deadline, deadline), deadline)
	}
}

// observeOrders adds the orders that are in effect to the observation of a host.
func (w *world) observeOrders(seen *judge.Host, h *host) {
	n, m, ordered := w.state().Node(h.ID), w.state().Maintenance(), &h.ordered
	asks := time.Since(w.crew.asked) < patience
	ordered.offered = len(n.GetAssignments()) == 0 && (ordered.offered || asks)

	seen.Observes, seen.Deadline, seen.Removed = h.observes, ordered.deadline, n == nil && (ordered.removal || h.Late)
	seen.Drain, seen.Cordoned, seen.Outage = drainer(n), n.GetSettings().GetCordoned(), outageAccepted(m, n)
	seen.KeepsMail, seen.Bake, seen.InPlace = mayKeepMail(m, h.ID), ordered.bake, ordered.inPlace
	// A restore and an old schema both leave nodes drained on which no work was granted.
	oldSchema := w.story.Cluster.Schema != 0
	seen.Granted = granted(m, n) && (ordered.offered || oldSchema || len(w.learnt.restores) > 0)
	for order, invented := range map[string]bool{
		"drain":       seen.Drain == judge.ByOperator && !w.mayHold(ordered.drain),
		"maintenance": seen.Drain == judge.ByMaintenance && !ordered.maintenance,
		"cordon":      seen.Cordoned && !w.mayHold(ordered.cordon),
		"outage":      seen.Outage && !ordered.allowStop && !oldSchema,
	} {
		if invented {
			w.log.breaks("consent/not-ordered/"+order, "the operator has not ordered the %s of %s", order, h.ID)
		}
	}
}

// written returns the operator's own file for the topology with a name, with its defaults.
func (w *world) written(name string) *v1.Topology {
	if name == "" {
		return nil
	}
	return topology.Effective(w.topology(name))
}

// demands returns what a topology asks of the cluster.
func demands(t *v1.Topology, hosts []story.Host) judge.Topology {
	policy := t.GetPolicy()
	d := judge.Topology{
		Floors: map[judge.Part]int{}, DrainTimeouts: map[string]time.Duration{},
		DrainDelay: policy.GetDrainDelay().AsDuration(), ReplaceAfter: policy.GetReplaceAfter().AsDuration(),
		SafeModeMax:   policy.GetSafeModeMax().AsDuration(),
		Canary:        policy.GetRollout().GetCanary() > 0,
		Bake:          policy.GetRollout().GetBake().AsDuration(),
		SafeModeAbove: int(policy.GetSafeModeAbove().GetValue()),
		Repair:        policy.GetRepair() != v1.Automation_AUTOMATION_AUTO,
		Rebalance:     policy.GetRebalance() != v1.Automation_AUTOMATION_AUTO,
	}
	for _, p := range t.GetPools() {
		d.UsersOff = d.UsersOff || p.GetUsers() == v1.Grouping_GROUPING_OFF
		for _, service := range p.GetServices() {
			d.Floors[judge.Part{Service: service}] = 1
		}
	}
	for _, s := range t.GetServices() {
		whole := judge.Part{Service: s.GetName()}
		if _, placed := d.Floors[whole]; !placed {
			continue
		}
		d.Floors[whole], d.DrainTimeouts[s.GetName()] = int(s.GetFloor()), s.GetDrainTimeout().AsDuration()
		if s.GetName() == "imap" {
			d.EvensOut, d.Idle = s.GetRebalanceSessions(), s.GetDrainIdle().AsDuration()
		}
		for _, floor := range s.GetFloors() {
			for _, h := range hosts {
				d.Floors[partOf(s.GetName(), floor, h)] = int(floor.GetMin())
			}
		}
	}
	return d
}

// partOf returns the place of a floor. With `per`, it is that of the host.
func partOf(service string, floor *v1.Floor, h story.Host) judge.Part {
	regions, zones := floor.GetWhere()["region"].GetValues(), floor.GetWhere()["zone"].GetValues()
	switch {
	case floor.GetPer() == "region":
		return judge.Part{Service: service, Region: h.Region, Per: true}
	case floor.GetPer() == "zone":
		return judge.Part{Service: service, Region: h.Region, Zone: h.Zone, Per: true}
	case len(zones) == 1:
		return judge.Part{Service: service, Zone: zones[0]}
	case len(regions) == 1:
		return judge.Part{Service: service, Region: regions[0]}
	}
	panic(fmt.Sprintf("the judge cannot count the floor %v; fix: name one zone or one region", floor))
}
