package load

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"roster/fsm/placement"
	"roster/internal/load/metric"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/server/leader/scale"
	"roster/server/load/even"
)

const (
	// farAbove is the part of its target above which a node is overloaded.
	farAbove = 1.2
	// overloadLasts is how long a node must be overloaded before that counts.
	overloadLasts = 30 * time.Second
	// mostNamed limits each list of nodes in a reason.
	mostNamed = 50
)

// usesOf compares the ready nodes of a pool with their targets, the fullest first.
func usesOf(pool *v1.Pool, nodes []*v1.Node, figures map[string][]*v1.Figure) (all []*v1.NodeUse) {
	for _, s := range scale.Shares(pool, nodes, func(node string) []*v1.Figure { return figures[node] }) {
		all = append(all, &v1.NodeUse{Node: s.Node, Load: s.Load, Target: pool.GetScale().GetTarget() * s.Weight})
	}
	slices.SortStableFunc(all, func(a, b *v1.NodeUse) int { return cmp.Compare(used(b), used(a)) })
	return all
}

func used(n *v1.NodeUse) float64 { return n.GetLoad() / n.GetTarget() }

// overloads judges each node of the pools with `scale`. The sum of a pool can be below its target while
// some nodes have all the load. The zero value has seen nothing.
type overloads struct {
	// countsFrom has each node that is far above its target, and from when that counts.
	countsFrom map[poolNode]time.Time
	// lacked is when each pool last lacked nodes.
	lacked map[string]time.Time
	// found has one reason for each pool with overloaded nodes.
	found []*v1.Reason
}

// next returns the judgement one step later. A node that has just started has no figures for the time grace.
//
// A pool that has just lacked nodes is known to be overloaded. Its new nodes relieve nobody by starting, so
// its full nodes count at once, and before the new ones report their room.
func (o overloads) next(c Cluster, figures map[string][]*v1.Figure, now time.Time, grace time.Duration) overloads {
	next := overloads{countsFrom: make(map[poolNode]time.Time), lacked: make(map[string]time.Time)}
	for _, pool := range c.Pools {
		if pool.GetScale() == nil {
			continue
		}
		name := pool.GetName()
		next.lacked[name] = o.lacked[name]
		if slice.Find(c.Sizes, (*v1.PoolSize).GetPool, name).GetLimit() != nil {
			next.lacked[name] = now
		}
		justLacked := now.Sub(next.lacked[name]) <= grace

		uses := usesOf(pool, c.Nodes, figures)
		var full []*v1.NodeUse
		for _, n := range uses {
			if used(n) <= farAbove {
				break
			}
			at := poolNode{name, n.GetNode()}
			next.countsFrom[at] = cmp.Or(o.countsFrom[at], now.Add(overloadLasts))
			if justLacked {
				next.countsFrom[at] = now
			}
			if !now.Before(next.countsFrom[at]) {
				full = append(full, n)
			}
		}
		if len(full) == 0 {
			continue
		}
		switch beside, room := besideRoom(full, uses, storesOf(pool, c.Nodes)); {
		case len(beside) > 0 && !areEvenEnough(pool, uses):
			next.found = append(next.found, overloadReason(pool, beside, room))
		case justLacked:
			next.found = append(next.found, overloadReason(pool, full, nil))
		}
	}
	return next
}

// areEvenEnough reports whether a pool follows its sessions, and they differ too little for an attempt
// to even them out.
func areEvenEnough(pool *v1.Pool, uses []*v1.NodeUse) bool {
	nodes := slice.Map(uses, func(n *v1.NodeUse) even.Node { return even.Node{Capacity: n.GetTarget(), Sessions: n.GetLoad()} })
	return pool.GetScale().GetMetric() == metric.Sessions && !even.Uneven(nodes)
}

// storesOf returns a text for each node that is equal for those that can take each other's clients in a pool.
func storesOf(pool *v1.Pool, nodes []*v1.Node) map[string]string {
	all := make(map[string]string, len(nodes))
	for _, n := range nodes {
		stores := slice.Map(pool.GetServices(), func(service string) string { return node.Store(n, service) })
		if slices.Contains(stores, node.Local) {
			stores = append(stores, n.GetId())
		}
		all[n.GetId()] = fmt.Sprintf("%q", stores)
	}
	return all
}

// besideRoom returns those of the full nodes whose clients another node has room for, and the nodes with
// that room.
func besideRoom(full, all []*v1.NodeUse, stores map[string]string) (beside, room []*v1.NodeUse) {
	isFull, hasRoom := make(map[string]bool), make(map[string]bool)
	for _, n := range full {
		isFull[stores[n.GetNode()]] = true
	}
	for _, n := range slices.Backward(all) {
		if store := stores[n.GetNode()]; used(n) < 1 && isFull[store] {
			room, hasRoom[store] = append(room, n), true
		}
	}
	return slice.Filter(full, func(n *v1.NodeUse) bool { return hasRoom[stores[n.GetNode()]] }), room
}

// overloadReason names the full nodes of a pool. The first one is the fullest.
func overloadReason(pool *v1.Pool, full, room []*v1.NodeUse) *v1.Reason {
	names := func(all []*v1.NodeUse) string {
		ids := slice.Map(all[:min(len(all), mostNamed)], (*v1.NodeUse).GetNode)
		slices.SortFunc(ids, placement.Compare)
		return reasons.List(ids)
	}
	return reasons.New(reasons.NodesOverloaded, "pool", pool.GetName(), "services", reasons.List(pool.GetServices()), "nodes", names(full), "room", names(room),
		"fullest", full[0].GetNode(), "load", reasons.Decimal(full[0].GetLoad()), "metric", pool.GetScale().GetMetric(),
		"percent", reasons.Exact(math.Round(100*used(full[0]))))
}
