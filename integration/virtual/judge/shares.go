package judge

import (
	"math"
	"slices"
)

const (
	// fairWithin is the part of its share by which the sessions of a node may differ.
	fairWithin = 0.2
	// chanceWithin is the number of standard deviations that random choices of clients explain.
	chanceWithin = 4
)

// LongClients describes the clients that keep a session of imap open.
type LongClients struct {
	// Count is their number on each store.
	Count int
	// FollowWeights is true if a balancer sends each to the node with the fewest sessions for its weight.
	FollowWeights bool
	// Uncounted is true if that balancer has forgotten sessions at a reload, or does so at each change of the weights.
	Uncounted   bool
	MostlyQuiet bool
}

// Shares compares the long sessions of each working node of a store with its share.
type Shares []share

type share struct {
	node      string
	has, fair float64
}

// SharesOf returns the shares of a store, sorted by node. They follow the capacities.
func (o *Observation) SharesOf(store string) (all Shares) {
	var sessions, capacity float64
	for _, node := range sortedKeys(o.Hosts) {
		h := o.Hosts[node]
		if i := h.Services["imap"]; i.Store == store && i.State == Works && i.Wants == Serving {
			all = append(all, share{node, float64(i.Long), float64(h.Capacity)})
			sessions, capacity = sessions+float64(i.Long), capacity+float64(h.Capacity)
		}
	}
	for i := range all {
		all[i].fair *= sessions / max(capacity, 1)
	}
	return all
}

func (s share) off() float64 { return math.Abs(s.has - s.fair) }

// Even reports whether each node is within 20 % of its share.
func (all Shares) Even() bool {
	return !slices.ContainsFunc(all, func(s share) bool { return s.off() > fairWithin*s.fair })
}

// Fair is like Even, but also accepts what chance explains.
func (all Shares) Fair() bool {
	return !slices.ContainsFunc(all, func(s share) bool { return s.off() > max(fairWithin*s.fair, chanceWithin*math.Sqrt(s.fair)) })
}

// misplaced returns the fewest sessions that must move to give each node its share.
func (all Shares) misplaced() (sum float64) {
	for _, s := range all {
		sum += s.off() / 2
	}
	return sum
}

// fewestEnds returns the fewest sessions that must end to give each node its share. A balancer that has forgotten
// its sessions divides the clients by the weights alone, and those give no node more than twice its share.
func (all Shares) fewestEnds(clients LongClients) float64 {
	fewest, total := all.misplaced(), 0.0
	if !clients.Uncounted {
		return fewest
	}
	for _, s := range all {
		total += s.has
	}
	for _, s := range all {
		if s.has < s.fair {
			fewest = max(fewest, (s.fair-s.has)/(mostTimesShare*s.fair/total))
		}
	}
	return fewest
}

func (all Shares) sameNodes(other Shares) bool {
	return slices.EqualFunc(all, other, func(a, b share) bool { return a.node == b.node })
}
