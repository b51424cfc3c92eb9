package record

import (
	"roster/internal/health"
	"roster/internal/lookup"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// Verdict returns what is known about a service that should serve on a node. A service that drains
// or is not assigned has no verdict.
func Verdict(n *v1.Node, service string) v1.Verdict {
	switch {
	case Assignment(n, service).GetWanted() != v1.Wanted_WANTED_SERVING:
		return v1.Verdict_VERDICT_UNSPECIFIED
	case !Live(n):
		return v1.Verdict_VERDICT_SILENT
	case Serving(n, service):
		return v1.Verdict_VERDICT_READY
	case Gone(n, service):
		return v1.Verdict_VERDICT_GONE
	}
	return v1.Verdict_VERDICT_SICK
}

// MayWork reports whether a service is ready, or is sick after it was ready. Its check may be wrong,
// so the users of a store keep their last such node.
func MayWork(n *v1.Node, service string) bool {
	verdict := Verdict(n, service)
	return verdict == v1.Verdict_VERDICT_READY || verdict == v1.Verdict_VERDICT_SICK && WasReady(n, service)
}

// OutOfDNS reports whether the zone has a name for a service, and no address for it on a node: no
// balancer is in front, and each endpoint needs a PROXY header or lacks an IP address. Such a node
// cannot replace one that is published.
func OutOfDNS(d *v1.Dns, n *v1.Node, service string) bool { return lookup.OutOfDNS(d, n, service) }

// InDNS reports whether the zone can lead clients to a service on a node.
func InDNS(d *v1.Dns, n *v1.Node, service string) bool { return lookup.InDNS(d, n, service) }

// Gone reports whether the last report proves that a service accepts no connections.
func Gone(n *v1.Node, service string) bool { return health.Closed(n, service) }

// Unplaced reports whether a service is in no pool, on a node that joined a cluster with a topology
// and only observes. It gets no clients, and counts for no floor.
func Unplaced(n *v1.Node, service string) bool { return lookup.Unplaced(n, service) }

// UnplacedServices returns the unplaced services that run on a node.
func UnplacedServices(n *v1.Node) []string {
	return slice.Filter(slice.Map(n.GetAssignments(), (*v1.Assignment).GetService), func(service string) bool { return Unplaced(n, service) })
}
