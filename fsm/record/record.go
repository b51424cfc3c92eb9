// Package record answers the questions about nodes that the planner and status ask, and Apply does not:
// when a service is lost, its backoff, and what a node says about queues, senders, tasks and users. These
// rules may change without a schema. They build on internal/node, which has the frozen rules, and on
// internal/health, which has signals and grades. deprecated.go keeps the released names of both.
//
// The package must not know floors. It is pure: it takes the time as an argument and changes no
// message. Begin reading at [Lost].
package record

import (
	"slices"

	"roster/internal/node"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// RestartDaemon returns the daemon that restarts when a service starts or stops, so that
// none of its services is ready meanwhile. It is empty if the others stay ready.
func RestartDaemon(c *v1.ServiceClaim) string {
	if daemon, ready := node.ReplacedDaemon(c); !ready {
		return daemon
	}
	return ""
}

// HasMailboxes reports whether a node has mailboxes of a service on its own disk. If its
// agent now reports another store, they were moved there.
func HasMailboxes(n *v1.Node, service string) bool {
	return slices.Contains(n.GetLocalData(), service) && node.Store(n, service) == node.Local
}

// UnplacedServices returns the unplaced services that run on a node.
func UnplacedServices(n *v1.Node) []string {
	return slice.Filter(slice.Map(n.GetAssignments(), (*v1.Assignment).GetService), func(service string) bool { return node.Unplaced(n, service) })
}
