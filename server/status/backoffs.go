package status

import (
	"cmp"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/internal/health"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/server/status/problems"
)

// backoffs returns the services that are not placed on a node for now. A backoff is a fault while planned
// work lacks nodes, since it may be the cause.
func (t *sources) backoffs() []*problem {
	lacksNodes := len(t.s.GetShortages())+len(t.f.away) > 0 || voteMissing(t.s) || slices.ContainsFunc(t.f.nodes, t.f.standsIn)
	all := some(t.f.backoffs(t.in.Now), func(b nodeBackoff) *problem {
		p := faultIf(t.f.workInProgress && lacksNodes && !b.endsWithDrain, t.inBackoff(b))
		p.NoSentence, p.Alike, p.Priority = t.f.hasOtherSource(p.Cause), problems.Except(p.Cause, "service"), late
		p.Follows(lossOfNode(b.node)...)
		if b.endsWithDrain {
			return p.Follows(sickInDrain(b.node)...).Follows(stoppedAt(b.node)...)
		}
		return p.Advises(reasons.New(reasons.FixRetryService, "node", b.node))
	})
	return adviseOnce(all)
}

// retry returns how to end the first backoff that needs it, or nil.
func (t *sources) retry() *v1.Reason {
	for _, b := range t.f.backoffs(t.in.Now) {
		if !b.endsWithDrain {
			return reasons.New(reasons.FixRetryService, "node", b.node)
		}
	}
	return nil
}

// nodeBackoff is a service that is not placed on a node for now.
type nodeBackoff struct {
	node    string
	backoff *v1.Backoff
	until   time.Time
	// endsWithDrain means that it needs no command of its own: the node is drained, and an undrain ends each backoff.
	endsWithDrain bool
}

func (f *facts) backoffs(now time.Time) (all []nodeBackoff) {
	for _, n := range f.nodes {
		for _, backoff := range n.GetBackoffs() {
			if until, ok := health.BackoffUntil(n, backoff.GetService(), now); ok && f.suits(n, backoff.GetService()) {
				all = append(all, nodeBackoff{n.GetId(), backoff, until, isDrained(n)})
			}
		}
	}
	return all
}

// suits reports whether a node may get a service back after the backoff. This is true if
// the node is in a pool that has the service, or is in no pool.
func (f *facts) suits(n *v1.Node, service string) bool {
	elsewhere := false
	for _, a := range n.GetAssignments() {
		if a.GetPool() == "" || a.GetStandIn() {
			continue
		}
		if slices.Contains(f.pools[a.GetPool()], service) {
			return true
		}
		elsewhere = true
	}
	return !elsewhere
}

func (t *sources) inBackoff(b nodeBackoff) *v1.Reason {
	r := reasons.With(reasons.New(reasons.ServiceInBackoff, t.until(timestamppb.New(b.until),
		"service", b.backoff.GetService(), "node", b.node, "failures", reasons.Number(b.backoff.GetFailures()))...), b.backoff.GetReason())
	return cmp.Or(t.afterRepair(r), r)
}
