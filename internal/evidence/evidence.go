// Package evidence lists what contradicts "ready" from outside a node's checks: a queue that does not
// deliver, a balancer that cannot use the node, or a verifier that fails. Evidence makes status not OK,
// and new evidence after a change holds planned work.
//
// The package is pure. It must not know grades, placement or traffic, and they must not read it. To add
// a source, extend [Reports.List]. Apply uses [Reports.Known] and [AddRound], so their changes need a schema.
package evidence

import (
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"roster/internal/health"
	"roster/internal/lookup"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// Reports has the records that evidence comes from.
type Reports struct {
	// Nodes are sorted by id.
	Nodes     []*v1.Node
	Renderers []*v1.Renderer
	Verifiers []*v1.Verifier
}

// State is an *fsm.State.
type State interface {
	Nodes() []*v1.Node
	Renderers() []*v1.Renderer
	Verifiers() []*v1.Verifier
}

// In returns the reports in a state.
func In(s State) Reports {
	return Reports{Nodes: s.Nodes(), Renderers: s.Renderers(), Verifiers: s.Verifiers()}
}

func (r Reports) node(id string) *v1.Node {
	i, found := slices.BinarySearchFunc(r.Nodes, id, func(n *v1.Node, id string) int { return strings.Compare(n.GetId(), id) })
	if !found {
		return nil
	}
	return r.Nodes[i]
}

// item says that one source sees one fault.
type item struct {
	// key stays the same while the fault lasts.
	key string
	// node has the fault. It is empty if any node may be the cause.
	node string
	// why has the source's own error, and a fix.
	why *v1.Reason
}

func keyOf(parts ...string) string { return strings.Join(parts, "/") }

// List is the evidence about a cluster.
type List []item

// List returns all evidence.
func (r Reports) List() (all List) {
	for _, n := range r.Nodes {
		if lookup.Live(n) { // otherwise its reports are too old
			all = append(all, stalledQueues(n)...)
		}
	}
	for _, balancer := range r.Renderers {
		all = append(all, r.unusableServers(balancer)...)
	}
	for _, v := range r.Verifiers {
		all = append(all, r.failedPaths(v, failuresInARow)...)
	}
	return all
}

// Reasons returns one sentence for each fault, with all nodes and services that share it.
func (l List) Reasons() []*v1.Reason {
	return merged(slice.Map(l, func(i item) *v1.Reason { return i.why }))
}

// merged makes one reason of those that differ only in their nodes, and then only in their services.
func merged(all []*v1.Reason) (fewer []*v1.Reason) {
	for _, r := range reasons.Merged(all) {
		service := r.GetArgs()["services"]
		i := slices.IndexFunc(fewer, func(other *v1.Reason) bool { return service != "" && sameButServices(r, other) })
		if i < 0 {
			fewer = append(fewer, proto.CloneOf(r))
			continue
		}
		fewer[i].Args["services"] += "," + service
	}
	return fewer
}

func sameButServices(a, b *v1.Reason) bool {
	if a.GetArgs()["nodes"] != b.GetArgs()["nodes"] {
		return false
	}
	a = proto.CloneOf(a)
	a.Args["services"] = b.GetArgs()["services"]
	return proto.Equal(a, b)
}

// contradicts reports whether a failure that was seen at some time is news: the service counts as
// ready, and has not been started again since.
func contradicts(n *v1.Node, service string, seen time.Time) bool {
	ready := n.GetState() == v1.NodeState_NODE_STATE_UP && health.Serves(lookup.Report(n, service))
	a := lookup.Assignment(n, service)
	return ready && shouldServe(a) && !seen.Before(startOf(a))
}

func shouldServe(a *v1.Assignment) bool { return a.GetWanted() == v1.Wanted_WANTED_SERVING }

// startOf returns when Roster last started or restarted a service.
func startOf(a *v1.Assignment) time.Time {
	return later(a.GetChangeTime().AsTime(), a.GetRestartTime().AsTime())
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}
