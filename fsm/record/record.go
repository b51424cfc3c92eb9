// Package record answers questions from the records of nodes. Most are about one service on one
// node: whether it is ready, still starting, or lost. Some compare the nodes of a store, such as
// [HoldersOfTasks], or a node with a pool.
//
// Apply calls many of these functions, so a change to those needs a schema. Signals and grades are
// in internal/health. The package must not know floors. It is pure: it takes the time as an
// argument and changes no message. Begin reading at [Ready] and [Lost].
package record

import (
	"slices"

	"roster/internal/health"
	"roster/internal/lookup"
	v1 "roster/proto/roster/v1"
)

// Ready reports whether a node counts for the floor of a service. The service must be
// assigned to serve there, its last report must pass [Serves], and the node must be up or
// suspect. The service must not be [Unplaced].
//
// Ready does not mean that the service works: its check may never have passed, or its certificate
// may have expired. To choose between nodes, or to let one leave, also ask internal/health.
func Ready(n *v1.Node, service string) bool {
	return Verdict(n, service) == v1.Verdict_VERDICT_READY && !Unplaced(n, service)
}

// Live reports whether a node is up or suspect, so that its last reports still count.
func Live(n *v1.Node) bool { return lookup.Live(n) }

// Serving reports whether a service serves according to the agent's last report: it
// answers, and the check of its daemon does not fail.
func Serving(n *v1.Node, service string) bool { return Serves(Report(n, service)) }

// Serves is like Serving, for one report.
func Serves(r *v1.ServiceReport) bool { return health.Serves(r) }

// Runs reports whether a service on a node still runs, so that a drain can be undone
// without a start.
func Runs(n *v1.Node, service string) bool {
	switch Report(n, service).GetState() {
	case v1.ServiceState_SERVICE_STATE_SERVING, v1.ServiceState_SERVICE_STATE_DRAINING, v1.ServiceState_SERVICE_STATE_DRAINED:
		return true
	}
	return false
}

// Assignment returns a node's assignment of a service, or nil.
func Assignment(n *v1.Node, service string) *v1.Assignment { return lookup.Assignment(n, service) }

// Report returns a node's last report about a service, or nil.
func Report(n *v1.Node, service string) *v1.ServiceReport { return lookup.Report(n, service) }

// Claim returns a node's claim for a service, or nil.
func Claim(n *v1.Node, service string) *v1.ServiceClaim { return lookup.Claim(n, service) }

// Observes reports whether the agent of a node only observes and changes nothing.
func Observes(n *v1.Node) bool { return lookup.Observes(n) }

// ReplacedDaemon returns the daemon whose process is replaced when a service starts or stops
// on a node. ready reports whether its other services stay ready meanwhile; their
// sessions end in both cases. daemon is empty if the change does not affect other
// services.
func ReplacedDaemon(c *v1.ServiceClaim) (daemon string, ready bool) {
	switch c.GetChangeMode() {
	case v1.ChangeMode_CHANGE_MODE_RESTART:
		return c.GetDaemon(), false
	case v1.ChangeMode_CHANGE_MODE_OVERLAP:
		return c.GetDaemon(), true
	}
	return "", false
}

// RestartDaemon returns the daemon that restarts when a service starts or stops, so that
// none of its services is ready meanwhile. It is empty if the others stay ready.
func RestartDaemon(c *v1.ServiceClaim) string {
	if daemon, ready := ReplacedDaemon(c); !ready {
		return daemon
	}
	return ""
}

// Local is the store name for mailboxes on a node's own disk.
const Local = lookup.Local

// Store returns the store from which a node serves a service: [Local], or the name of a
// store that other nodes reach too. It is empty if the agent does not report one.
func Store(n *v1.Node, service string) string { return lookup.Store(n, service) }

// Mailboxes are those of a service in one place: in a shared store, or on the disk of a node.
type Mailboxes struct{ Service, Store, Node string }

// MailboxesOf returns the mailboxes that a node serves with a service. Store is empty if it is unknown.
func MailboxesOf(n *v1.Node, service string) Mailboxes { return Mailboxes(health.GroupOf(n, service)) }

// MayBeOn reports whether a node may reach these mailboxes. An unknown store may be any shared one.
func (m Mailboxes) MayBeOn(n *v1.Node) bool {
	return health.Group(m).MayBeIn(health.GroupOf(n, m.Service))
}

// HasMailboxes reports whether a node has mailboxes of a service on its own disk. If its
// agent now reports another store, they were moved there.
func HasMailboxes(n *v1.Node, service string) bool {
	return slices.Contains(n.GetLocalData(), service) && Store(n, service) == Local
}
