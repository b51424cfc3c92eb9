// Package evidence lists what contradicts "ready" from outside a node's checks: a queue that does not
// deliver, a balancer that cannot use the node, or a verifier that fails. Evidence makes status not OK,
// and new evidence after a change holds planned work.
//
// Apply stores a verifier's round with [AddRound], [NoteOwners] and [NoteVisits], and the evidence that is
// older than planned work with [Reports.Known].
// Package server/status/review draws the conclusions. The package is frozen: a change of
// its results needs a schema. It is pure. It must not know grades, placement or traffic, and they must not
// read it. To add a source, extend [Reports.List].
package evidence

import (
	"slices"
	"strings"
	"time"

	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

// Reports has the records that evidence comes from.
type Reports struct {
	// Nodes are sorted by id.
	Nodes     []*v1.Node
	Renderers []*v1.Renderer
	Verifiers []*v1.Verifier
}

// Node returns the record of a node, or nil.
func (r Reports) Node(id string) *v1.Node {
	i, found := slices.BinarySearchFunc(r.Nodes, id, func(n *v1.Node, id string) int { return strings.Compare(n.GetId(), id) })
	if !found {
		return nil
	}
	return r.Nodes[i]
}

// Item says that one source sees one fault.
type Item struct {
	// Key stays the same while the fault lasts.
	Key string
	// Node has the fault. It is empty if any node may be the cause.
	Node string
	// Why has the source's own error, and a fix.
	Why *v1.Reason
}

func keyOf(parts ...string) string { return strings.Join(parts, "/") }

// List is the evidence about a cluster.
type List []Item

// List returns all evidence.
func (r Reports) List() (all List) {
	for _, n := range r.Nodes {
		if node.Live(n) { // otherwise its reports are too old
			all = append(all, stalledQueues(n)...)
		}
	}
	for _, balancer := range r.Renderers {
		all = append(all, r.unusableServers(balancer)...)
	}
	for _, v := range r.Verifiers {
		all = append(all, r.FailedPaths(v, FailuresInARow)...)
	}
	return all
}

// contradicts reports whether a failure that was seen at some time is news: the service counts as
// ready, and has not been started again since.
func contradicts(n *v1.Node, service string, seen time.Time) bool {
	ready := n.GetState() == v1.NodeState_NODE_STATE_UP && node.Serves(node.Report(n, service))
	a := node.Assignment(n, service)
	return ready && ShouldServe(a) && !seen.Before(StartOf(a))
}

// ShouldServe reports whether a service is assigned, and does not drain.
func ShouldServe(a *v1.Assignment) bool { return a.GetWanted() == v1.Wanted_WANTED_SERVING }

// StartOf returns when Roster last started or restarted a service.
func StartOf(a *v1.Assignment) time.Time {
	return later(a.GetChangeTime().AsTime(), a.GetRestartTime().AsTime())
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}
