package evidence

import (
	"slices"
	"strconv"

	"roster/internal/node"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// Known returns what planned work stores at its start, so that an older fault does not hold it. The
// work may be the repair of that fault.
func (r Reports) Known() (keys []string) {
	faults := r.List()
	for _, v := range r.Verifiers {
		faults = append(faults, r.FailedPaths(v, 1)...)
		keys = append(keys, r.notAwaited(v)...)
		for _, p := range slice.Filter(v.GetPaths(), FailedLast) {
			keys = append(keys, PathKey("failed", v, p))
		}
	}
	for _, n := range r.Nodes {
		for _, u := range n.GetUnproven() {
			if u.GetFailure() != nil {
				keys = append(keys, FailureKey(n, u))
			}
		}
	}
	keys = append(keys, slice.Map(faults, func(i Item) string { return i.Key })...)
	slices.Sort(keys)
	return slices.Compact(keys)
}

// FailureKey returns the key of the failure of an unproven service. A failure after further work has another key.
func FailureKey(n *v1.Node, u *v1.Unproven) string {
	return keyOf("unproven", n.GetId(), u.GetService(), strconv.FormatInt(u.GetChangeTime().GetSeconds(), 10))
}

// notAwaited returns the keys of the paths that have ceased to pass. A service that is not assigned
// should pass again as long as it does on another node.
func (r Reports) notAwaited(v *v1.Verifier) (keys []string) {
	passes := func(p *v1.VerifyPath) bool { return p.GetFailures() == 0 && p.GetMisses() < FailuresInARow }
	for _, p := range v.GetPaths() {
		if !HasPassed(p) || passes(p) {
			continue
		}
		last := p.GetLast()
		a := node.Assignment(r.Node(last.GetNode()), last.GetService())
		hadItsChance := ShouldServe(a) && v.GetRoundTime().AsTime().After(StartOf(a))
		switch {
		case OwnerFails(v, p):
			keys = append(keys, PathKey("missed-owner", v, p))
		case hadItsChance || !AnyPathOf(v, last.GetService(), passes):
			keys = append(keys, PathKey("missed", v, p))
		}
	}
	return keys
}
