package scale

import (
	"cmp"
	"maps"
	"slices"

	"roster/fsm/placement"
	"roster/internal/health"
	"roster/internal/load/metric"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/proto/reasons"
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
	// `scale`. In it, the highest figure counts like the next one, and an only figure not at all.
	Confirmed float64
	// Most decides how far the pool shrinks. In it, the lowest figure counts like the next one.
	Most float64
	// Complete is true if each node of the pool is ready and has a figure.
	Complete bool
	// Capped is the highest figure that Likely has only in part, or not at all.
	Capped Report
	// Ready is the number of ready nodes. Weight is the sum over those that have a figure.
	Ready  uint32
	Weight float64
	// Sick is the load on the sick nodes of a pool without a ready node, or nil. They take its clients.
	Sick *Demand
}

// Report is the figure of one node. Its zero value is no figure.
type Report struct {
	Node string
	Load float64
}

// above reports whether the nodes with a figure carry more than a load for each node.
func (d Demand) above(perNode float64) bool { return d.Likely*rounding > perNode*d.Weight }

// noteCapped keeps the higher one of the capped figures.
func (d *Demand) noteCapped(s Share) {
	if s.Load > d.Capped.Load {
		d.Capped = Report{s.Node, s.Load}
	}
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
	Node string
	Load float64
	// Weight is the node's capacity divided by 100.
	Weight float64
}

func weightOf(n *v1.Node) float64 { return float64(max(1, n.GetCapacity())) / 100 }

// DemandOf adds up the figures of a pool's ready nodes, stand-ins included.
func DemandOf(pool *v1.Pool, nodes []*v1.Node, figures Figures) Demand {
	target := pool.GetScale().GetTarget()
	d := collect(pool, nodes, figures, takesClients(nodes)).sum(target)
	if d.Ready == 0 {
		d.Sick = new(collect(pool, nodes, figures, mayWork).sum(target))
	}
	return d
}

// Shares returns the loads of a pool's ready nodes. It leaves out the figures of shared stores.
func Shares(pool *v1.Pool, nodes []*v1.Node, figures Figures) []Share {
	return collect(pool, nodes, figures, takesClients(nodes)).own
}

// takesClients returns a function that reports whether a service is ready, and does not leave its clients
// to better peers. The low load of such a node says nothing about the demand.
func takesClients(nodes []*v1.Node) func(*v1.Node, string) bool {
	var peers *health.Peers // a healthy pool never needs them
	return func(n *v1.Node, service string) bool {
		if !health.Working(n, service) {
			return false
		}
		if !health.Of(n, service).MayLoseClients {
			return true
		}
		if peers == nil {
			peers = new(health.Count(nodes))
		}
		isLastResort := health.IsUnsteady(n, service) && peers.SteadyHaveRoom(n, service)
		return !isLastResort && !peers.Refuses(n, service)
	}
}

// mayWork reports whether a service was ready, and still listens.
func mayWork(n *v1.Node, service string) bool {
	return node.WasReady(n, service) && health.Of(n, service).Grade < health.Gone
}

func (got collected) sum(target float64) Demand {
	var shared [][]Share
	for _, store := range slices.Sorted(maps.Keys(got.stores)) {
		if seen := got.stores[store]; len(seen) > 1 {
			shared = append(shared, seen)
		} else { // the name of a store confirms nothing
			got.own = append(got.own, seen...)
		}
	}
	d := Sum(got.own, target)
	for _, seen := range shared {
		d.addStore(seen, target)
	}
	for _, s := range got.absurd {
		d.noteCapped(s)
	}
	d.Ready, d.Complete = got.ready, got.complete && d.Weight > 0
	return d
}

// collected has the figures of those nodes of a pool that count as ready.
type collected struct {
	// own are the loads of single nodes. In stores, each node reports the load of the whole store.
	own, absurd []Share
	stores      map[string][]Share
	ready       uint32
	complete    bool
}

func collect(pool *v1.Pool, nodes []*v1.Node, figures Figures, counts func(*v1.Node, string) bool) collected {
	got := collected{stores: map[string][]Share{}, complete: true}
	for _, n := range nodes {
		ready, all := servicesIn(n, pool.GetName(), counts)
		got.complete = got.complete && len(ready) == all
		if len(ready) == 0 {
			continue
		}
		got.ready++
		load := loadOf(n, figures(n.GetId()), pool.GetScale().GetMetric(), ready)
		got.complete = got.complete && load.whole
		switch share := (Share{n.GetId(), load.value, weightOf(n)}); {
		case !load.known || !(load.value >= 0):
			got.complete = false
		case load.value > absurdTargets*pool.GetScale().GetTarget()*share.Weight:
			got.complete, got.absurd = false, append(got.absurd, share)
		case load.store != "":
			got.stores[load.store] = append(got.stores[load.store], share)
		default:
			got.own = append(got.own, share)
		}
	}
	return got
}

// addStore adds the median of what two or more nodes report for one store. It sorts seen.
func (d *Demand) addStore(seen []Share, target float64) {
	slices.SortStableFunc(seen, func(a, b Share) int { return cmp.Compare(a.Load, b.Load) })
	low, high := seen[(len(seen)-1)/2], seen[len(seen)/2]
	d.Likely, d.Confirmed, d.Most = d.Likely+low.Load, d.Confirmed+low.Load, d.Most+high.Load
	if high.Load > max(farFactor*low.Load, target) {
		d.noteCapped(high)
	}
	for _, s := range seen {
		d.Weight += s.Weight
	}
}

// Sum adds up the loads of nodes. It sorts shares.
func Sum(shares []Share, target float64) Demand {
	relative := func(s Share) float64 { return s.Load / s.Weight }
	slices.SortFunc(shares, func(a, b Share) int { return cmp.Compare(relative(a), relative(b)) })
	total, weight := 0.0, 0.0
	for _, s := range shares {
		total, weight = total+s.Load, weight+s.Weight
	}
	d := Demand{Likely: total, Confirmed: total, Most: total, Complete: len(shares) > 0, Ready: uint32(len(shares)), Weight: weight}
	if len(shares) == 0 {
		return d
	}
	highest, next := shares[len(shares)-1], 0.0
	if len(shares) > 1 {
		next = relative(shares[len(shares)-2])
	}
	if relative(highest) > farFactor*next {
		others := total - highest.Load
		d.Confirmed = others + next*highest.Weight
		if most := max(farFactor*next, farTargets*target) * highest.Weight; highest.Load > most {
			d.Likely = others + most
			d.noteCapped(highest)
		}
	}
	if len(shares) == 1 {
		return d
	}
	if lowest, next := shares[0], relative(shares[1]); farFactor*relative(lowest) < next {
		d.Most += next*lowest.Weight - lowest.Load
	}
	return d
}

// CappedReason names the node whose figure does not count in full. It returns nil if there is none.
func (d Demand) CappedReason(pool *v1.Pool) *v1.Reason {
	if d.Capped.Node == "" {
		return nil
	}
	return reasons.New(reasons.FigureCapped, "node", d.Capped.Node, "reported", reasons.Decimal(d.Capped.Load),
		"pool", pool.GetName(), "load", reasons.Decimal(d.Likely), "metric", pool.GetScale().GetMetric())
}

// servicesIn returns a node's services for a pool that count as ready, and the number of all of them.
func servicesIn(n *v1.Node, pool string, counts func(*v1.Node, string) bool) (ready []string, all int) {
	for _, a := range n.GetAssignments() {
		if a.GetPool() != pool {
			continue
		}
		if all++; counts(n, a.GetService()) {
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
		} else if (name == metric.Sessions || name == metric.Connections) && service != "smtp-outbound" && len(node.Claim(n, service).GetEndpoints()) > 0 {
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
		if ready, _ := servicesIn(n, pool, health.Working); len(ready) > 0 {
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
