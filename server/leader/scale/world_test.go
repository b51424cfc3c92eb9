package scale

import (
	"slices"
	"time"

	"roster/fsm/topology"
	"roster/fsm/whatif"
	"roster/internal/node"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

type failer interface {
	Helper()
	Fatalf(string, ...any)
}

// world is a cluster in which each new size is rolled out at once.
type world struct {
	t failer
	*whatif.Cluster
	scaler  Scaler
	version int64
	keeps   *v1.Reason
	reserve bool
	// held means that the moves for a new size are not made.
	held bool
	// load has the sessions of each service, which spread over its ready nodes by capacity.
	load map[string]float64
	// wrong replaces the figures of a node.
	wrong   map[string][]*v1.Figure
	changes []change
}

type change struct {
	pool     string
	from, to uint32
}

func newWorld(t failer, source string, nodes []*v1.Node) *world {
	t.Helper()
	top, err := topology.Parse("t.yaml", []byte("name: t\n"+source))
	if err != nil {
		t.Fatalf("%v", err)
	}
	c, err := whatif.Offline(nodes, top, time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC))
	if err != nil {
		t.Fatalf("%v", err)
	}
	return &world{t: t, Cluster: c, load: map[string]float64{}, wrong: map[string][]*v1.Figure{}}
}

func sessions(service string, value float64) []*v1.Figure {
	return []*v1.Figure{{Service: service, Metric: "sessions", Value: value}}
}

func (w *world) figures() Figures {
	weights, all := map[string]float64{}, map[string][]*v1.Figure{}
	for _, n := range w.Nodes {
		for _, a := range n.GetAssignments() {
			if node.CountsForFloor(n, a.GetService()) {
				weights[a.GetService()] += weightOf(n)
			}
		}
	}
	for _, n := range w.Nodes {
		for _, a := range n.GetAssignments() {
			all[n.GetId()] = append(all[n.GetId()], sessions(a.GetService(), w.load[a.GetService()]*weightOf(n)/weights[a.GetService()])...)
		}
		if wrong, there := w.wrong[n.GetId()]; there {
			all[n.GetId()] = wrong
		}
	}
	return func(node string) []*v1.Figure { return all[node] }
}

// run lets time pass under the present load, and returns the changes of size. It calls check after each.
func (w *world) run(length time.Duration, check ...func()) []change {
	w.t.Helper()
	first := len(w.changes)
	var in Input
	for end := w.Now.Add(length); w.Now.Before(end); w.Now = w.Now.Add(Every) {
		if in.Demands == nil {
			in = w.input()
		}
		in.Now, in.Sizes = w.Now, w.Sizes
		changed, err := w.scaler.Decide(in)
		if err != nil {
			w.t.Fatalf("%v", err)
		}
		if w.put(changed) {
			in.Demands = nil
			for _, c := range check {
				c()
			}
		}
	}
	return w.changes[first:]
}

func (w *world) input() Input {
	figures := w.figures()
	in := Input{
		Topology: w.Topology, Keeps: w.keeps, Reserve: w.reserve, Version: [2]int64{w.version},
		Cluster:  func() *whatif.Cluster { return new(*w.Cluster) },
		Emptiest: func(pool string) []string { return Emptiest(pool, w.Nodes, figures) },
	}
	for _, s := range w.Sizes {
		in.Demands = append(in.Demands, DemandOf(slice.Find(w.Topology.GetPools(), (*v1.Pool).GetName, s.GetPool()), w.Nodes, figures))
	}
	return in
}

func (w *world) put(changed []*v1.PoolSize) (resized bool) {
	for _, next := range changed {
		old := w.size(next.GetPool())
		w.Sizes = slices.Clone(w.Sizes)
		w.Sizes[slices.Index(w.Sizes, old)] = next
		if next.GetSize() != old.GetSize() {
			w.changes, resized = append(w.changes, change{next.GetPool(), old.GetSize(), next.GetSize()}), true
		}
	}
	if resized && w.held {
		w.version++
	} else if resized {
		settled, err := w.Under(w.Topology)
		if err != nil {
			w.t.Fatalf("%v", err)
		}
		w.Cluster = settled
		w.version++
	}
	return resized
}

func (w *world) size(pool string) *v1.PoolSize {
	return w.Sizes[slices.IndexFunc(w.Sizes, func(s *v1.PoolSize) bool { return s.GetPool() == pool })]
}

// with returns the nodes on which a service is ready.
func (w *world) with(service string) (ids []string) {
	for _, n := range w.Nodes {
		if node.CountsForFloor(n, service) {
			ids = append(ids, n.GetId())
		}
	}
	return ids
}

func (w *world) edit(id string, edit func(*v1.Node)) {
	w.Nodes = slices.Clone(w.Nodes)
	at := slices.IndexFunc(w.Nodes, func(n *v1.Node) bool { return n.GetId() == id })
	w.Nodes[at] = node.Copy(w.Nodes[at])
	edit(w.Nodes[at])
	w.version++
}
