package status

import (
	"slices"

	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/server/load"
	"roster/server/status/problems"
)

// overloadedNodes returns the nodes that are far above their target although their pool has room.
func (t *sources) overloadedNodes() (all []*problem) {
	for _, cause := range t.in.Overloaded {
		pool := cause.GetArgs()["pool"]
		if t.limitOf(pool) != nil && cause.GetArgs()["room"] == "" {
			continue // the limit says all
		}
		p := fault(cause).Is(fullNodesOf(pool)...).Follows(limitOfPool(pool)...)
		p.Adds = problems.Addition{Actions: present(cause)}
		if !slices.ContainsFunc(t.in.Uneven, func(u *v1.UnevenSessions) bool { return load.Explains(u, cause) }) {
			action, fix := reasons.CutFix(load.Remedy(t.in.State, cause, t.in.Now))
			p.Actions, p.Fix.Step = present(action), fix
		}
		all = append(all, p)
	}
	return problems.Limited(all)
}

// unevenSessions returns a note for each service whose nodes are far from their shares. If that overloads
// them, its remedy goes into the finding of the overload.
func (t *sources) unevenSessions() []*problem {
	return some(t.in.Uneven, func(u *v1.UnevenSessions) *problem {
		p := note(u.GetCause())
		p.Fix.Step = u.GetRemedy()
		overloads := slice.Filter(t.in.Overloaded, func(r *v1.Reason) bool { return load.Explains(u, r) })
		if len(overloads) == 0 {
			return p.Advises(u.GetRemedy())
		}
		pool := overloads[0].GetArgs()["pool"]
		p.Adds.Actions = present(u.GetRemedy())
		if _, fix := reasons.CutFix(u.GetRemedy()); fix != nil {
			p.Advice = u.GetRemedy()
			if t.limitOf(pool) == nil { // more nodes come first
				p.Adds.Next = always(fix)
			}
		}
		return p.Follows(fullNodesOf(pool)...)
	})
}
