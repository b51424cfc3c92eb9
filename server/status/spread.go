package status

import (
	"slices"

	"roster/fsm/rollout"
	"roster/internal/explain"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/server/status/problems"
)

// emptyPlaces warns of the places of a `spread` that have no node, and get none now. Other places serve
// their clients, so the state does not change.
func (t *sources) emptyPlaces() []*problem {
	return some(slice.Filter(t.f.emptyPlaces, t.staysEmpty), func(r *v1.Reason) *problem {
		p := newProblem(problems.Warning, r)
		p.Priority = late
		p.Planned = t.f.drainsAreHarmless && explain.Has(r, reasons.NodeDrained)
		t.askForNodes(p)
		if r.GetArgs()["node"] != "" {
			p.Fix.Command = run("roster plan list")
		}
		return p.Follows(lossOfNode(namedIn(r)...)...)
	})
}

// staysEmpty reports whether no node is planned for an empty place, or its start waits for the operator.
func (t *sources) staysEmpty(place *v1.Reason) bool {
	planned := place.GetArgs()["node"]
	return planned == "" || slices.ContainsFunc(t.f.held, func(h rollout.Held) bool { return h.Move.GetNode() == planned })
}
