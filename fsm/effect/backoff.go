package effect

import (
	"cmp"
	"math"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

// maxBackoffs limits the backoffs in a record. A node cannot have more services.
const maxBackoffs = 64

// failure returns why a service did not work on its node before a move ends it. It
// returns nil if the service worked or may still be starting, or if the node is down.
func failure(n *v1.Node, a *v1.Assignment, at At) *v1.Reason {
	if !serves(a) || n.GetState() == v1.NodeState_NODE_STATE_DOWN || node.CountsForFloor(n, a.GetService()) {
		return nil
	}
	if r := node.Report(n, a.GetService()); !node.Fails(r) && node.MayStillStart(n, a, r, at.Topology.GetPolicy(), at.Now) {
		return nil
	}
	return node.Failing(n, a)
}

// withFailure adds a failure of a service to the backoffs of a node.
func withFailure(backoffs []*v1.Backoff, next *v1.Backoff) []*v1.Backoff {
	var out []*v1.Backoff
	for _, t := range backoffs {
		if t.GetService() != next.GetService() {
			out = append(out, t)
			continue
		}
		if next.Failures = t.GetFailures(); next.GetFailures() < math.MaxUint32 {
			next.Failures++
		}
	}
	if len(out) >= maxBackoffs {
		oldest := slices.IndexFunc(out, func(t *v1.Backoff) bool {
			return !slices.ContainsFunc(out, func(o *v1.Backoff) bool {
				return o.GetLastFailureTime().AsTime().Before(t.GetLastFailureTime().AsTime())
			})
		})
		out = slices.Delete(out, oldest, oldest+1)
	}
	out = append(out, next)
	slices.SortFunc(out, func(a, b *v1.Backoff) int { return cmp.Compare(a.GetService(), b.GetService()) })
	return out
}

// Retry changes an unpublished record so that the agent retries the services now.
func Retry(n *v1.Node, services []string, now time.Time) {
	for _, service := range services {
		edit(n, service, func(a *v1.Assignment) { a.RetryTime = timestamppb.New(now) })
	}
	n.Generation++
}
