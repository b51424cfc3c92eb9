package traffic

import (
	"cmp"
	"math"
	"slices"

	"roster/internal/health"
	traits "roster/internal/mail/service"
	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

// mostTimesUsual bounds a capacity, in multiples of the usual one of its group. So one wrong
// figure cannot take the clients of all other nodes.
const mostTimesUsual = 10

// fewClientsDivisor lowers the weight of an unproven node, so that few clients fail if it is broken.
const fewClientsDivisor = 10

// shares has what the weights of a group follow from.
type shares struct {
	// usual is the median capacity. largest is the largest one, within mostTimesUsual.
	usual, largest uint64
	// leave and stay are the sums of the full weights of the ready nodes that lose the service
	// later, and of the other ready ones.
	leave, stay uint64
}

// Capacities returns the median of some capacities, and the largest one that counts.
func Capacities(list []uint32) (usual, largest uint64) {
	usual = uint64(slices.Sorted(slices.Values(list))[(len(list)-1)/2])
	return usual, min(uint64(slices.Max(list)), mostTimesUsual*usual)
}

func sharesOf(c Cluster) map[health.Group]*shares {
	capacities := make(map[health.Group][]uint32)
	for n, a := range health.Assigned(c.Nodes) {
		g := health.GroupOf(n, a.GetService())
		capacities[g] = append(capacities[g], n.GetCapacity())
	}
	all := make(map[health.Group]*shares)
	for g, list := range capacities {
		usual, largest := Capacities(list)
		all[g] = &shares{usual: usual, largest: largest}
	}
	if c.Leaves == nil {
		return all
	}
	for n, a := range health.Assigned(c.Nodes) {
		switch s := all[health.GroupOf(n, a.GetService())]; {
		case !health.Working(n, a.GetService()):
		case c.Leaves(n.GetId(), a.GetService()):
			s.leave += s.full(n)
		default:
			s.stay += s.full(n)
		}
	}
	return all
}

// full returns the weight that follows from a node's capacity.
func (s *shares) full(n *v1.Node) uint64 {
	if uint64(n.GetCapacity()) >= s.largest {
		return 100
	}
	return max(1, 100*uint64(n.GetCapacity())/s.largest)
}

// lowered returns the smallest weight with which no node that stays gets more than twice its
// share. That holds while the sum of all weights is at least half of what it was. The result
// is never 0, so that the node takes clients if the others fail.
func (s *shares) lowered(weight uint64) uint64 {
	if s.leave <= s.stay {
		return 1
	}
	return (weight*(s.leave-s.stay) + 2*s.leave - 1) / (2 * s.leave)
}

// Weight returns the share of new clients of a service on a node, in percent of that of the largest
// node with the same service and store. load is the percent to which the node's sessions lower it,
// or 0. While some nodes leave the service, load does not count: clients should not move twice.
// A sick service that stays open beside one that serves has the lowest weight, unless it is needed.
func (r *Rule) Weight(n *v1.Node, service string, load uint32) uint32 {
	return r.weight(n, service, load, true)
}

func (r *Rule) weight(n *v1.Node, service string, load uint32, followsPlans bool) uint32 {
	s := r.shares[health.GroupOf(n, service)]
	fails := node.Verdict(n, service) == v1.Verdict_VERDICT_SICK
	switch {
	case s == nil:
		return 100
	case fails && r.Peers.AnyServes(n, service) && r.mayGetClients(n, service) && !r.IsNeeded(n, service):
		return 1
	case traits.Of(service).Sticky: // each change of a weight would move clients between working nodes
		return uint32(s.full(n))
	case followsPlans && r.Peers.TriesFewClients(n, service):
		return uint32(max(1, s.full(n)/fewClientsDivisor))
	case !followsPlans || s.leave == 0 || s.stay == 0:
		return (uint32(s.full(n))*cmp.Or(load, 100) + 99) / 100 // rounding down would give the others too much
	case health.Working(n, service) && r.Leaves(n.GetId(), service):
		return uint32(s.lowered(s.full(n)))
	}
	return uint32(s.full(n))
}

// SetWeights gives a server its Weight. If planned work or load has lowered that, it also gets the weight
// without them, since only a leader can end those.
func (r *Rule) SetWeights(s *v1.BackendServer, n *v1.Node, service string, load uint32) {
	s.Weight, s.LastingWeight = r.Weight(n, service, load), 0
	if lasting := r.weight(n, service, 0, false); lasting != s.GetWeight() {
		s.LastingWeight = lasting
	}
}

// NormalWeight returns the weight that follows from the capacities alone.
func (r *Rule) NormalWeight(n *v1.Node, service string) uint32 {
	if s := r.shares[health.GroupOf(n, service)]; s != nil {
		return uint32(s.full(n))
	}
	return 100
}

// Bounded raises a percent to which sessions lower a weight, so that no node gets more than twice its share.
// mean is that of the percents of all nodes of the group, weighted by their capacities. A node with 100
// gets 100/mean times its share, so the results have a mean of at least 50.
//
// For example, one of four equal nodes has 100, and the others have 0. Those get 34, and it gets half of the clients.
func Bounded(percent, mean float64) uint32 {
	if mean < 50 {
		percent += (100 - percent) * (50 - mean) / (100 - mean)
	}
	return uint32(min(100, math.Ceil(percent)))
}
