package even

import (
	"cmp"
	"math"
	"slices"

	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

const (
	// farPart is the part of its share by which a node must differ to be far from it.
	farPart = 0.2
	// byChance is how many standard deviations a node may differ when clients choose nodes at random.
	byChance = 3
	// An attempt ends enough sessions to bring each node within aimedPart of its share. Some clients go to
	// other nodes, so it is content with nearPart.
	aimedPart, nearPart = 0.1, 0.15
)

// load compares a node with its share.
type load struct {
	Node
	// part is the node's part of the group's capacity, from 0 to 1. share is that part of the sessions.
	part, share float64
}

// surplus is negative for a node that has room.
func (n load) surplus() float64 { return n.Sessions - n.share }

// far reports whether the node differs from its share by much, and by more than chance explains.
func (n load) far() bool {
	deviation := math.Sqrt(n.share * (1 - n.part))
	return math.Abs(n.surplus()) > max(farPart*n.share, byChance*deviation, 1)
}

func (n load) near() bool { return math.Abs(n.surplus()) <= max(nearPart*n.share, 1) }

func (n load) hasRoom() bool { return n.surplus() < 0 }

// spread is how the sessions of a group are spread at one moment.
type spread struct {
	// nodes has the largest surplus first.
	nodes []load
	total float64
}

func spreadOf(nodes []Node) (s spread) {
	var capacity float64
	for _, n := range nodes {
		s.total += n.Sessions
		capacity += n.Capacity
	}
	for _, n := range nodes {
		part := n.Capacity / capacity
		s.nodes = append(s.nodes, load{Node: n, part: part, share: part * s.total})
	}
	slices.SortStableFunc(s.nodes, func(a, b load) int { return cmp.Compare(b.surplus(), a.surplus()) })
	return s
}

// Uneven reports whether the sessions of some nodes differ enough for an attempt.
func Uneven(nodes []Node) bool { return spreadOf(nodes).uneven() }

func (s spread) uneven() bool { return slices.ContainsFunc(s.nodes, load.far) }

// even reports whether an attempt has reached its goal.
func (s spread) even() bool {
	return !slices.ContainsFunc(s.nodes, func(n load) bool { return !n.near() })
}

// withRoom returns the nodes below their share.
func (s spread) withRoom() []load { return slice.Filter(s.nodes, load.hasRoom) }

// givers returns the nodes above their share that may end sessions.
func (s spread) givers() []load {
	return slice.Filter(s.nodes, func(n load) bool { return n.surplus() > 0 && n.Keeps == nil })
}

// misplaced returns the fewest sessions that must move to give each node its share.
func (s spread) misplaced() (sum float64) {
	for _, n := range s.withRoom() {
		sum -= n.surplus()
	}
	return sum
}

// betterThan returns how many sessions fewer are misplaced than before, apart from a change of the load.
func (s spread) betterThan(before spread) float64 {
	return before.misplaced()*s.total/before.total - s.misplaced()
}

// needed returns the fewest sessions that must move to bring each node within aimedPart of its share.
func (s spread) needed() float64 {
	var excess, lack float64
	for _, n := range s.nodes {
		excess += max(0, n.surplus()-aimedPart*n.share)
		lack += max(0, -n.surplus()-aimedPart*n.share)
	}
	return math.Ceil(max(excess, lack))
}

// partWithRoom returns the part of the clients that a choice by capacity sends to nodes with room.
func (s spread) partWithRoom() (sum float64) {
	for _, n := range s.withRoom() {
		sum += n.part
	}
	return sum
}

// giveUp decides how many sessions each node gives up, by its id. They are at most limit together.
// yield is the part of their clients that will not come back. Fuller nodes give up more, and none loses more than
// its surplus, rounded up.
func (s spread) giveUp(limit, yield float64) map[string]uint32 {
	var surplus float64
	for _, n := range s.givers() {
		surplus += n.surplus()
	}
	all := min(math.Floor(limit), math.Round(s.needed()/yield), math.Round(surplus/yield))
	ends, left := make(map[string]uint32), all
	for _, n := range s.givers() {
		own := min(math.Ceil(all*n.surplus()/surplus), math.Ceil(n.surplus()/yield), left)
		if own > 0 {
			ends[n.ID] = uint32(own)
			left -= own
		}
	}
	return ends
}

// describe returns the report on a group, without its remedy.
func (s spread) describe(g Group) *v1.UnevenSessions {
	above := slice.Filter(s.nodes, func(n load) bool { return n.surplus() > farPart*n.share })
	between := slice.Filter(s.nodes, func(n load) bool { return !n.hasRoom() && n.surplus() <= farPart*n.share })
	below := s.withRoom()
	slices.Reverse(below)
	report := &v1.UnevenSessions{
		Service: g.Service, Store: g.Store, Surplus: uint32(math.Round(s.misplaced())),
		Above: slice.Map(firstNamed(above), load.message), Below: slice.Map(firstNamed(below), load.message),
		Between: slice.Map(firstNamed(between), load.message),
	}
	fullest := s.nodes[0].message()
	others := slices.DeleteFunc(slice.Map(report.GetAbove(), (*v1.SessionShare).GetNode), func(id string) bool { return id == fullest.GetNode() })
	report.Cause = reasons.New(reasons.SessionsUneven, "service", g.Service, "node", fullest.GetNode(),
		"sessions", reasons.Number(fullest.GetSessions()), "share", reasons.Number(fullest.GetShare()),
		"others", reasons.List(others), "room", reasons.List(slice.Map(report.GetBelow(), (*v1.SessionShare).GetNode)))
	return report
}

func (n load) message() *v1.SessionShare {
	return &v1.SessionShare{Node: n.ID, Sessions: uint32(n.Sessions), Share: uint32(math.Round(n.share))}
}
