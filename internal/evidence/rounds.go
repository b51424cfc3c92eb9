package evidence

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	v1 "roster/proto/roster/v1"
)

// The outcomes of a path. Absent means that the round did not have it.
const (
	Absent   = v1.VerifyOutcome_VERIFY_OUTCOME_UNSPECIFIED
	Passed   = v1.VerifyOutcome_VERIFY_OUTCOME_PASSED
	NotTried = v1.VerifyOutcome_VERIFY_OUTCOME_NOT_TRIED
	Failed   = v1.VerifyOutcome_VERIFY_OUTCOME_FAILED
)

// route names a path.
type route struct{ node, via, service string }

func routeOf(r *v1.VerifyResult) route { return route{r.GetNode(), r.GetVia(), r.GetService()} }

func (a route) compare(b route) int {
	return cmp.Or(strings.Compare(a.node, b.node), strings.Compare(a.via, b.via), strings.Compare(a.service, b.service))
}

// PathOf returns what a verifier has seen of a service on a node, or nil.
func PathOf(v *v1.Verifier, node, service string) *v1.VerifyPath {
	byRoute := func(p *v1.VerifyPath, wanted route) int { return routeOf(p.GetLast()).compare(wanted) }
	i, found := slices.BinarySearchFunc(v.GetPaths(), route{node: node, service: service}, byRoute)
	if !found {
		return nil
	}
	return v.GetPaths()[i]
}

// AddRound returns a verifier's paths after a round that began at some time. A node keeps its paths
// while it gets no clients, as long as it can serve them.
func AddRound(before []*v1.VerifyPath, results []*v1.VerifyResult, began *timestamppb.Timestamp, canServe func(node, service string) bool) (after []*v1.VerifyPath) {
	old, last := map[route]*v1.VerifyPath{}, map[route]*v1.VerifyResult{}
	for _, p := range before {
		at := routeOf(p.GetLast())
		old[at] = p
		if at.via == "" {
			last[at] = &v1.VerifyResult{Node: at.node, Service: at.service}
		}
	}
	for _, r := range results {
		if at := routeOf(r); weight(r) > weight(last[at]) {
			last[at] = r
		}
	}
	for _, at := range slices.SortedFunc(maps.Keys(last), route.compare) {
		if at.via != "" || canServe(at.node, at.service) {
			after = append(after, nextPath(old[at], last[at], began))
		}
	}
	return after
}

// weight says which of several results stands for a path. A pass on one port outweighs another port
// that was not tried, since a message did go through the node.
func weight(r *v1.VerifyResult) int {
	return slices.Index([]v1.VerifyOutcome{Absent, NotTried, Passed, Failed}, r.GetOutcome())
}

func nextPath(old *v1.VerifyPath, r *v1.VerifyResult, began *timestamppb.Timestamp) *v1.VerifyPath {
	p := &v1.VerifyPath{Last: proto.CloneOf(r), PassTime: old.GetPassTime(), OwnPassTime: old.GetOwnPassTime()}
	if r.GetOutcome() == Passed {
		p.PassTime = began
		return p
	}
	// What this verifier once reached and trusted is not a limit of its host.
	cutOff := r.GetObstacle() == v1.VerifyObstacle_VERIFY_OBSTACLE_UNREACHABLE || r.GetObstacle() == v1.VerifyObstacle_VERIFY_OBSTACLE_UNTRUSTED
	if cutOff && HasPassed(old) {
		p.Last.Outcome = Failed
	}
	p.Misses, p.FailTime = old.GetMisses()+1, old.GetFailTime()
	if p.GetLast().GetOutcome() == Failed {
		p.Failures, p.FailTime = old.GetFailures()+1, began
	}
	return p
}

// HasPassed reports whether a path has ever passed.
func HasPassed(p *v1.VerifyPath) bool { return p.GetPassTime() != nil }
