// Package traffic decides which nodes get new clients, and with what weight. Gates, balancers, DNS,
// endpoints and status show its answer, and add no rule of their own. It is pure, and must not know
// sessions or file formats. Begin reading at Rule.GetsClients.
package traffic

import (
	"slices"

	"roster/fsm/freeze"
	"roster/internal/health"
	"roster/internal/node"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

// Cluster is the state about which the rule decides.
type Cluster struct {
	// Nodes are sorted by id.
	Nodes []*v1.Node
	// Topology is the one in force, with its defaults. It may be nil.
	Topology *v1.Topology
	// SafeMode is nil unless the cluster is in safe mode.
	SafeMode *v1.SafeMode
	Freezes  []*v1.Freeze
	// Former has the places that nodes have left.
	Former []*storev1.FormerPlace
	// StoreOrder has the stores in the order in which they joined, as node.StoreKey names them.
	StoreOrder []string
	// Leaves reports whether planned work drains a service on a node later. It may be nil.
	Leaves func(node, service string) bool
	// Schema is that of the cluster. 0 stands for the newest.
	Schema uint32
}

// Rule answers for one state of a cluster. It never changes.
type Rule struct {
	Cluster
	// Peers has the health of the nodes. Deciders that have a Rule need not count it again.
	Peers  health.Peers
	shares map[health.Group]*shares
	// further is the result of furtherDovecots.
	further map[nodeOfStore]bool
	// divided is the result of dividedServices.
	divided map[string]bool
	// ignoresKeptDeliveries makes a copy of the rule group the MTAs as before schema 6.
	ignoresKeptDeliveries bool
}

// New returns the rule for a cluster.
func New(c Cluster) *Rule {
	return &Rule{Cluster: c, Peers: health.Count(c.Nodes), shares: sharesOf(c), further: furtherDovecots(c), divided: dividedServices(c.Nodes)}
}

// GetsClients reports whether a service on a node gets new clients. Only doubt fails open: a service
// that is gone never gets any.
func (r *Rule) GetsClients(n *v1.Node, service string) bool {
	if r.isLeftOut(n, service) {
		return false
	}
	if r.Peers.Refuses(n, service) && !r.keepsClients(n, service) {
		return false
	}
	switch node.Verdict(n, service) {
	case v1.Verdict_VERDICT_READY:
		return true
	case v1.Verdict_VERDICT_SICK:
		return !r.yieldsToSilent(n, service)
	case v1.Verdict_VERDICT_SILENT:
		inDoubt := r.doubtsSilence(n) || r.nothingBetter(n, service)
		return inDoubt && !node.Closed(n, service)
	case v1.Verdict_VERDICT_GONE:
		// Until its first report, nothing is known that was not known while it was silent.
		return health.JustReturned(n, service) && !r.Peers.AnyReady(n, service)
	}
	return false
}

// nothingBetter reports whether the clients of a silent node have no better node.
func (r *Rule) nothingBetter(n *v1.Node, service string) bool {
	if !r.Peers.AnyListens(n, service) {
		return true
	}
	return !r.Peers.AnyReady(n, service) && health.SilentPeer(n, service)
}

// yieldsToSilent reports whether a sick service leaves its clients to a silent peer, which may still work.
// Its gate stays open, for a balancer whose own check finds that peer dead.
func (r *Rule) yieldsToSilent(n *v1.Node, service string) bool {
	if r.Peers.AnyReady(n, service) || r.keepsClients(n, service) {
		return false
	}
	return r.Peers.SickBeforeSilence(n, service, r.Topology.GetPolicy().GetDownAfter().AsDuration())
}

// mayGetClients is like GetsClients, for a path that has its own check.
func (r *Rule) mayGetClients(n *v1.Node, service string) bool {
	if node.Verdict(n, service) == v1.Verdict_VERDICT_SICK && r.yieldsToSilent(n, service) {
		return true
	}
	return r.GetsClients(n, service)
}

// keepsClients reports whether a freeze without restarts leaves the clients of a service where they are.
func (r *Rule) keepsClients(n *v1.Node, service string) bool {
	return slices.ContainsFunc(r.Freezes, func(f *v1.Freeze) bool {
		return f.GetNoRestart() && slices.Contains(freeze.Services(f, n), service)
	})
}

// doubtsSilence reports whether safe mode blames the network for the silence of a node. It does not if
// checks have caused it or mainly checks fail, if the node was down before it began, or after safe_mode_max.
func (r *Rule) doubtsSilence(n *v1.Node) bool {
	if r.SafeMode == nil || r.SafeMode.GetSilentNodeCount() < r.SafeMode.GetFailingNodeCount() {
		return false
	}
	if r.SafeMode.GetCausedByChecks() || r.SafeMode.GetSlow() {
		return false
	}
	downBefore := n.GetStateChangeTime().AsTime().Before(r.SafeMode.GetStartTime().AsTime())
	return !downBefore
}
