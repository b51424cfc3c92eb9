package scale

import (
	"cmp"
	"maps"
	"slices"

	"roster/fsm/placement"
	"roster/fsm/record"
	"roster/internal/metric"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// Figures returns the fresh figures of a node.
type Figures func(node string) []*v1.Figure

// Demand is the total load of a pool. Its three values are equal unless one node's figure is far
// from the others. So one wrong agent neither shrinks a pool nor takes it to its max.
type Demand struct {
	// Likely decides how far the pool grows. In it, the highest figure is limited.
	Likely float64
	// Confirmed decides whether the pool reaches its max, or takes nodes from other pools with
	// `scale`. In it, the highest figure counts like the next one.
	Confirmed float64
	// Most decides how far the pool shrinks. In it, the lowest figure counts like the next one.
	Most float64
	// Complete is true if each node of the pool is ready and has a figure.
	Complete bool
}

const (
	// A figure is far from the next one if it is this many times as high or as low.
	farFactor = 2
	// farTargets is how many targets such a high figure counts for at least.
	farTargets = 3
	// A figure above this many targets is treated as missing.
	absurdTargets = 1000
)

// Share is the load on one ready node.
type Share struct {
	Load float64
	// Weight is the node's capacity divided by 100.
	Weight float64
}

func weightOf(n *v1.Node) float64 { return float64(max(1, n.GetCapacity())) / 100 }

// DemandOf adds up the figures of a pool's ready nodes, stand-ins included.
func DemandOf(pool *v1.Pool, nodes []*v1.Node, figures Figures) Demand {
	var shares []Share
	stores, complete, name := map[string][]float64{}, true, pool.GetScale().GetMetric()
	for _, n := range nodes {
		ready, all := servicesIn(n, pool.GetName())
		complete = complete && len(ready) == all
		if len(ready) == 0 {
			continue
		}
		load := loadOf(n, figures(n.GetId()), name, ready)
		complete = complete && load.whole
		switch limit := absurdTargets * pool.GetScale().GetTarget() * weightOf(n); {
		case !load.known || !(load.value >= 0 && load.value <= limit):
			complete = false
		case load.store != "":
			stores[load.store] = append(stores[load.store], load.value)
		default:
			shares = append(shares, Share{load.value, weightOf(n)})
		}
	}
	d := Sum(shares, pool.GetScale().GetTarget())
	for _, store := range slices.Sorted(maps.Keys(stores)) {
		seen := stores[store] // each node reports the whole store
		slices.Sort(seen)
		low, high := seen[(len(seen)-1)/2], seen[len(seen)/2]
		d.Likely, d.Confirmed, d.Most = d.Likely+low, d.Confirmed+low, d.Most+high
	}
	d.Complete = complete && len(shares)+len(stores) > 0
	return d
}

// Sum adds up the loads of nodes. It sorts shares.
func Sum(shares []Share, target float64) Demand {
	relative := func(s Share) float64 { return s.Load / s.Weight }
	slices.SortFunc(shares, func(a, b Share) int { return cmp.Compare(relative(a), relative(b)) })
	total := 0.0
	for _, s := range shares {
		total += s.Load
	}
	d := Demand{Likely: total, Confirmed: total, Most: total, Complete: len(shares) > 0}
	if len(shares) == 0 {
		return d
	}
	highest := shares[len(shares)-1]
	if len(shares) == 1 { // no other node could confirm it
		d.Likely = min(total, farTargets*target*highest.Weight)
		d.Confirmed = d.Likely
		return d
	}
	if next := relative(shares[len(shares)-2]); relative(highest) > farFactor*next {
		others := total - highest.Load
		d.Likely = others + min(highest.Load, max(farFactor*next, farTargets*target)*highest.Weight)
		d.Confirmed = others + next*highest.Weight
	}
	if lowest, next := shares[0], relative(shares[1]); farFactor*relative(lowest) < next {
		d.Most += next*lowest.Weight - lowest.Load
	}
	return d
}

// servicesIn returns the ready services that a node has for a pool, and the number of all of them.
func servicesIn(n *v1.Node, pool string) (ready []string, all int) {
	for _, a := range n.GetAssignments() {
		if a.GetPool() != pool {
			continue
		}
		if all++; record.Ready(n, a.GetService()) {
			ready = append(ready, a.GetService())
		}
	}
	return ready, all
}

// nodeLoad is the load of some services on a node.
type nodeLoad struct {
	value float64
	// store is set if the value is that of a shared store.
	store string
	// known is true if a service has a figure, and whole if no service lacks one.
	known, whole bool
}

func loadOf(n *v1.Node, figures []*v1.Figure, name string, services []string) nodeLoad {
	var sum metric.Sum
	known := sum.Add(n, figures, name, services...)
	load := nodeLoad{value: sum.Total(), known: known, whole: known}
	for _, service := range services {
		at := slices.IndexFunc(figures, func(f *v1.Figure) bool { return f.GetService() == service && f.GetMetric() == name })
		if at >= 0 {
			load.store = cmp.Or(load.store, figures[at].GetStore())
		} else if (name == metric.Sessions || name == metric.Connections) && service != "smtp-outbound" && len(record.Claim(n, service).GetEndpoints()) > 0 {
			load.whole = false
		}
	}
	return load
}

// Emptiest returns the nodes of a pool, those with the fewest sessions first. Nodes whose sessions
// are not known come last.
func Emptiest(pool string, nodes []*v1.Node, figures Figures) []string {
	type ranked struct {
		id       string
		sessions float64
		unknown  int
	}
	var all []ranked
	for _, n := range nodes {
		if ready, _ := servicesIn(n, pool); len(ready) > 0 {
			sessions := loadOf(n, figures(n.GetId()), metric.Sessions, ready)
			if all = append(all, ranked{id: n.GetId(), sessions: sessions.value}); !sessions.whole {
				all[len(all)-1].unknown = 1
			}
		}
	}
	// Among equals, the last id leaves first, as in a pool with a count.
	slices.SortFunc(all, func(a, b ranked) int {
		return cmp.Or(cmp.Compare(a.unknown, b.unknown), cmp.Compare(a.sessions, b.sessions), placement.Compare(b.id, a.id))
	})
	return slice.Map(all, func(r ranked) string { return r.id })
}
