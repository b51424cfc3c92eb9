package health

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
