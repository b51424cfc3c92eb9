package placement

import (
	"cmp"
	"slices"
	"time"

	"roster/fsm/location"
	"roster/internal/health"
	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

// rank has the properties by which stand-ins are chosen. The most important one comes
// first. A new property that comes before otherZone also belongs in rowKey.
type rank struct {
	mustWait     bool     // a start would have to wait for a floor, or for a service that must never stop
	worse        uint8    // the worst among the services; see serviceFacts
	inBackoff    bool     // one of the services has failed there lately
	presence     presence // the least among the services: absent needs a start, draining an undrain
	sick         bool     // another service is sick on the node
	joins        bool     // it already stands in for the sending or the submission of the same pool
	covers       int      // how many unmet floors it would count for
	hasSlot      bool     // the node has a slot in an exclusive pool
	delay        int      // the longest startDelay among the services that must start
	otherZone    bool     // it is not in the zone of the lost node
	otherRegion  bool     // it is not in the region of the lost node
	priority     int32    // the highest priority of its pools
	load         int      // the number of its services, compared relative to capacity
	capacity     uint32   // see load
	startRestart bool     // a start would restart its daemon
	id           string
}

func (a *rank) compare(b *rank) int {
	return cmp.Or(
		falseFirst(a.mustWait, b.mustWait),
		cmp.Compare(a.worse, b.worse),
		falseFirst(a.inBackoff, b.inBackoff),
		cmp.Compare(b.presence, a.presence),
		falseFirst(a.sick, b.sick),
		falseFirst(b.joins, a.joins),
		cmp.Compare(b.covers, a.covers),
		falseFirst(a.hasSlot, b.hasSlot),
		cmp.Compare(a.delay, b.delay),
		falseFirst(a.otherZone, b.otherZone),
		falseFirst(a.otherRegion, b.otherRegion),
		cmp.Compare(a.priority, b.priority),
		cmp.Compare(uint64(a.load)*uint64(b.capacity), uint64(b.load)*uint64(a.capacity)),
		falseFirst(a.startRestart, b.startRestart),
		cmp.Compare(b.capacity, a.capacity),
		Compare(a.id, b.id),
	)
}

// rank returns the properties of node i as a stand-in. The parameter `from` is the lost
// node, or noNode.
func (s *standIns) rank(from, i int, services []int) rank {
	n := &s.nodes[i]
	r := rank{presence: serving, hasSlot: !s.hasNoSlot(i), capacity: capacity(n.Node), id: n.GetId()}
	r.load = len(n.GetAssignments()) + n.unassigned(s.of[i])
	r.worse = n.worst(services)
	r.sick = slices.ContainsFunc(n.GetAssignments(), func(a *v1.Assignment) bool { return health.Of(n.Node, a.GetService()).Sick })
	s.locate(&r, from, i)
	for at, k := range s.slots[i] {
		if at == 0 || s.pools[k].GetPriority() > r.priority {
			r.priority = s.pools[k].GetPriority()
		}
	}
	for _, service := range services {
		f, claim := n.services[service], node.Claim(n.Node, s.services[service].GetName())
		r.joins = r.joins || slices.ContainsFunc(s.of[i], func(other int) bool { return s.belongTogether(service, other) })
		r.presence = min(r.presence, f.assigned)
		_, inBackoff := health.BackoffUntil(n.Node, claim.GetName(), s.now)
		r.inBackoff = r.inBackoff || inBackoff
		if f.assigned == absent {
			r.delay = max(r.delay, startDelay(n.Node, claim))
		}
		if f.assigned == absent && f.daemon != 0 {
			r.startRestart = true
			r.mustWait = r.mustWait || s.mustNotRestart(i, claim.GetDaemon())
		}
		r.mustWait = r.mustWait || claim.GetNeverStop() && f.assigned != serving
	}
	return r
}

// startStep is the difference between the times of two starts from which the quicker node is preferred.
const startStep = 30 * time.Second

// startDelay orders nodes by the time that a service needs there. It is 0 only if no new process is needed.
func startDelay(n *v1.Node, claim *v1.ServiceClaim) int {
	if health.OpensAtOnce(n, claim) {
		return 0
	}
	return 1 + int(health.ExpectedStart(n, claim.GetName())/startStep)
}

// belongTogether reports whether two services are submission and smtp-outbound, and a pool has both.
// A mail server sends what it accepts, so a node with submission alone would send too.
func (s *standIns) belongTogether(a, b int) bool {
	names := []string{s.services[a].GetName(), s.services[b].GetName()}
	return slices.Contains(names, "submission") && slices.Contains(names, "smtp-outbound") &&
		slices.ContainsFunc(s.pools, func(p poolFacts) bool { return slices.Contains(p.services, a) && slices.Contains(p.services, b) })
}

// locate compares the place of node i with that of the lost node.
func (s *standIns) locate(r *rank, from, i int) {
	r.otherZone, r.otherRegion = false, false
	if from != noNode {
		n, lost := s.nodes[i].Node, s.nodes[from].Node
		r.otherZone = !location.ZoneOf(lost).Has(n)
		r.otherRegion = !location.RegionOf(lost).Has(n)
	}
}

// mustNotRestart reports whether a daemon must not restart now. A restart would take a
// service below its floor, or end a service that must never stop.
func (s *standIns) mustNotRestart(i int, daemon string) bool {
	n := &s.nodes[i]
	return slices.ContainsFunc(n.GetClaims().GetServices(), func(claim *v1.ServiceClaim) bool {
		service, named := s.numbers[claim.GetName()]
		if !named || !n.host.Ready[service] || health.RestartDaemon(claim) != daemon {
			return false
		}
		d := &s.floors[service]
		return claim.GetNeverStop() || slices.ContainsFunc(d.of(n.Node), func(at int) bool { return d.all[at].ready <= d.all[at].least })
	})
}

// unassigned returns how many of the given services would have to start on a node.
func (n *nodeFacts) unassigned(services []int) int {
	sum := 0
	for _, s := range services {
		if n.services[s].assigned == absent {
			sum++
		}
	}
	return sum
}
