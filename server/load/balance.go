package load

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"time"

	"roster/fsm/traffic"
	"roster/internal/health"
	"roster/internal/load/metric"
	"roster/internal/node"
	peerv1 "roster/proto/roster/peer/v1"
	v1 "roster/proto/roster/v1"
)

const (
	// leastFactor and mostFactor bound what sessions do to a weight. So whatever an agent
	// reports, every node keeps a fifth of its weight.
	leastFactor, mostFactor = 0.5, 2.5
	// evenWithin is how far a node may be from the mean without any effect.
	evenWithin = 0.1
	// fewSessions is added to every node's sessions, since small counts differ by chance.
	fewSessions = 20
	// gain is how much the factor changes with the distance from the mean. Each step moves the
	// factor by the share pace towards that goal. With these values, weights settle although
	// short sessions follow them at once, and the counts are some steps old.
	gain, pace = 2.0, 0.1
)

// nodeService names a service on a node.
type nodeService struct{ node, service string }

// balance sends new sessions to the emptier nodes of each pool with `scale`. It does not move
// clients from one pool to another. The zero value changes no weight.
type balance struct {
	factors map[nodeService]float64
	// percents lowers weights. It leaves out 100.
	percents map[nodeService]uint32
}

// group names the nodes that can take each other's clients.
type group struct{ service, store string }

// peer is a ready node of a group.
type peer struct {
	nodeService
	capacity float64
	// load is in sessions for a capacity of 100.
	load, factor float64
}

// next returns the balance one step later. Callers take a step every few seconds. sessions returns
// the sessions of a service on a node, and whether they are known.
func (b balance) next(nodes []*v1.Node, pools []*v1.Pool, sessions func(node, service string) (float64, bool)) balance {
	scales := make(map[string]bool)
	for _, p := range pools {
		if p.GetScale() != nil {
			scales[p.GetName()] = true
		}
	}
	if len(scales) == 0 {
		return balance{}
	}
	next := balance{make(map[nodeService]float64), make(map[nodeService]uint32)}
	for _, byPool := range peersOf(nodes, scales, sessions) {
		largest := 1.0
		for pool, peers := range byPool {
			if pool != "" {
				b.step(peers, next.factors)
				for _, p := range peers {
					largest = max(largest, p.factor)
				}
			}
		}
		next.setPercents(slices.Concat(slices.Collect(maps.Values(byPool))...), largest)
	}
	return next
}

// setPercents turns the factors of a group into percents of the largest one.
func (b balance) setPercents(peers []peer, largest float64) {
	// Steps of 5 keep small changes away from the balancers.
	percentOf := func(p peer) float64 { return max(5*math.Round(20*p.factor/largest), 100*leastFactor/mostFactor) }
	var sum, capacity float64
	for _, p := range peers {
		sum, capacity = sum+percentOf(p)*p.capacity, capacity+p.capacity
	}
	for _, p := range peers {
		if percent := (traffic.Bounded(percentOf(p), sum/capacity) + 4) / 5 * 5; percent < 100 {
			b.percents[p.nodeService] = percent
		}
	}
}

// peersOf returns the ready nodes by group and pool. Those that keep their share, because they
// have no `scale` or no count, are in the pool "".
func peersOf(nodes []*v1.Node, scales map[string]bool, sessions func(node, service string) (float64, bool)) map[group]map[string][]peer {
	groups := make(map[group]map[string][]peer)
	for _, n := range nodes {
		for _, a := range n.GetAssignments() {
			g := group{a.GetService(), node.Store(n, a.GetService())}
			if g.store == node.Local || !health.Working(n, a.GetService()) {
				continue
			}
			p, pool := peer{nodeService: nodeService{n.GetId(), a.GetService()}, capacity: float64(max(1, n.GetCapacity())), factor: 1}, ""
			if count, known := sessions(p.node, p.service); known && scales[a.GetPool()] {
				p.load, pool = 100*count/p.capacity+fewSessions, a.GetPool()
			}
			if groups[g] == nil {
				groups[g] = make(map[string][]peer)
			}
			groups[g][pool] = append(groups[g][pool], p)
		}
	}
	return groups
}

// step sets the factors of the nodes of one pool, so that their shares have the same sum as without
// factors. It adds to kept what the next step continues from. A node that is new begins at its goal.
func (b balance) step(peers []peer, kept map[nodeService]float64) {
	mean := meanLoad(peers)
	var plain, weighted float64
	for i, p := range peers {
		distance := 1 - p.load/mean
		distance = math.Copysign(max(0, math.Abs(distance)-evenWithin), distance)
		factor := min(max(1+gain*distance, leastFactor), mostFactor)
		if before, known := b.factors[p.nodeService]; known {
			factor = before + pace*(factor-before)
		}
		peers[i].factor, kept[p.nodeService] = factor, factor
		plain, weighted = plain+p.capacity, weighted+p.capacity*factor
	}
	for i := range peers {
		peers[i].factor *= plain / weighted
	}
}

func meanLoad(peers []peer) float64 {
	var sum, capacity float64
	for _, p := range peers {
		sum, capacity = sum+p.load*p.capacity, capacity+p.capacity
	}
	return sum / capacity
}

type poolNode struct{ pool, node string }

// scaled has what follows from the figures of the pools with `scale`.
type scaled struct {
	balance    balance
	lacksSince map[poolNode]time.Time
	overloads  overloads
	// answer is never changed, only replaced.
	answer *peerv1.GetScaledResponse
}

// update takes a step. A node is missing if it has lacked its metric for the time grace, since a
// service that has just started has no figures yet.
func (s *scaled) update(c Cluster, figures map[string][]*v1.Figure, load *v1.Load, now time.Time, grace time.Duration) {
	s.overloads = s.overloads.next(c, figures, now, grace)
	s.answer = &peerv1.GetScaledResponse{}
	s.balance = s.balance.next(c.Nodes, c.Pools, func(node, service string) (float64, bool) {
		for _, f := range figures[node] {
			if f.GetService() == service && f.GetMetric() == metric.Sessions {
				return f.GetValue(), true
			}
		}
		return 0, false
	})
	for at, percent := range s.balance.percents {
		s.answer.Weights = append(s.answer.Weights, &peerv1.LoadWeight{Node: at.node, Service: at.service, Percent: percent})
	}
	before := s.lacksSince
	s.lacksSince = make(map[poolNode]time.Time)
	for _, p := range load.GetPools() {
		if p.GetCapped() != nil {
			s.answer.Capped = append(s.answer.Capped, p.GetCapped())
		}
		missing := &peerv1.MissingMetric{Pool: p.GetPool()}
		for _, node := range p.GetNodesWithoutMetric() {
			since := cmp.Or(before[poolNode{p.GetPool(), node}], now)
			if s.lacksSince[poolNode{p.GetPool(), node}] = since; now.Sub(since) >= grace {
				missing.Nodes = append(missing.Nodes, node)
			}
		}
		if len(missing.GetNodes()) > 0 {
			s.answer.Missing = append(s.answer.Missing, missing)
		}
	}
}

// Scaled returns what follows from the figures, or nil before the first sample. Callers must not change
// the parts of the result.
func (b *Board) Scaled() *peerv1.GetScaledResponse {
	b.sampling.RLock()
	defer b.sampling.RUnlock()
	if b.scaled.answer == nil {
		return nil
	}
	return &peerv1.GetScaledResponse{
		Weights: b.scaled.answer.GetWeights(), Missing: b.scaled.answer.GetMissing(), Capped: b.scaled.answer.GetCapped(),
		Uneven: b.evening.Uneven, Steering: b.evening.Steering, Overloaded: b.scaled.overloads.found,
	}
}
