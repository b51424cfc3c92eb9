// Package evidence lists what contradicts "ready" from outside a node's checks, such as a queue that
// does not deliver. Evidence makes status not OK, and new evidence on a changed node holds planned work.
//
// The package is pure. It must not know grades, placement or traffic, and they must not read it. To add
// a source, extend [Of]. Apply stores [List.Keys], so a new source needs a schema.
package evidence

import (
	"slices"

	"roster/internal/lookup"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// Item says that one source sees a fault of one node.
type Item struct {
	Source string
	Node   *v1.Node
	// Why has the source's own error, and a fix.
	Why *v1.Reason
}

func (i Item) key() string { return i.Source + "/" + i.Node.GetId() }

// List is the evidence about a cluster.
type List []Item

// Of returns the evidence against these nodes. The reports of a node that is down are too old.
func Of(nodes []*v1.Node) (all List) {
	for _, n := range nodes {
		if lookup.Live(n) {
			all = append(all, stalledQueues(n)...)
		}
	}
	return all
}

// Keys returns what planned work stores at its start, so that it can tell new evidence from old.
func (l List) Keys() []string {
	keys := slice.Map(l, Item.key)
	slices.Sort(keys)
	return slices.Compact(keys)
}

// Reasons returns one sentence for each fault, with all nodes that share it.
func (l List) Reasons() []*v1.Reason {
	return reasons.Merged(slice.Map(l, func(i Item) *v1.Reason { return i.Why }))
}

// Names reports whether there is evidence against a node.
func (l List) Names(node string) bool {
	return slices.ContainsFunc(l, func(i Item) bool { return i.Node.GetId() == node })
}

// HoldsCanary returns why a canary must not pass, or nil.
func (l List) HoldsCanary(c *v1.Canary) *v1.Reason {
	return l.holds(c.GetNodes(), c.GetKnownEvidence(), "canary", "true")
}

// HoldsMaintenance returns why the work on some nodes must not reach further ones, or nil.
func (l List) HoldsMaintenance(m *v1.Maintenance, changed ...string) *v1.Reason {
	return l.holds(changed, m.GetKnownEvidence())
}

func (l List) holds(changed, known []string, args ...string) *v1.Reason {
	for _, i := range l {
		id, settings := i.Node.GetId(), i.Node.GetSettings()
		gotWorse := slices.Contains(changed, id) && !slices.Contains(known, i.key())
		givenUp := settings.GetCordoned() || settings.GetDrain() != nil
		if gotWorse && !givenUp {
			cause, _ := reasons.CutFix(i.Why)
			return reasons.With(reasons.New(reasons.EvidenceHolds, append(args, "node", id)...), reasons.Quote(cause.GetText()))
		}
	}
	return nil
}
