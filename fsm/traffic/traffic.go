// Package traffic decides which nodes get new clients, and with what weight. Gates, balancers, DNS,
// endpoints and status show its answer, and add no rule of their own. It is pure, and must not know
// sessions or file formats. Begin reading at Rule.GetsClients.
package traffic

import (
	"slices"

	"roster/fsm/freeze"
	"roster/internal/health"
	"roster/internal/node"
	"roster/internal/slice"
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
	return !r.Peers.WaitsForTest(n, service) && r.isOpen(n, service)
}

// AwaitsTest reports whether a service on a node gets no clients only because a verifier must test it first.
func (r *Rule) AwaitsTest(n *v1.Node, service string) bool {
	return r.Peers.WaitsForTest(n, service) && r.isOpen(n, service)
}

// isOpen is like GetsClients, as if the service were proven.
func (r *Rule) isOpen(n *v1.Node, service string) bool {
	if r.isLeftOut(n, service) || r.refuses(n, service) {
		return false
	}
	switch r.Verdict(n, service) {
	case v1.Verdict_VERDICT_READY:
		return true
	case v1.Verdict_VERDICT_SICK:
		return !r.yieldsToSilent(n, service)
	case v1.Verdict_VERDICT_SILENT:
		return !node.Closed(n, service) && r.triesSilent(n, service)
	case v1.Verdict_VERDICT_GONE:
		// Until its first report, nothing is known that was not known while it was silent.
		return health.JustReturned(n, service) && !r.Peers.AnyReady(n, service)
	}
	return false
}

// Verdict is like node.Verdict. But a service is silent before down_after, if other nodes cannot reach it either.
func (r *Rule) Verdict(n *v1.Node, service string) v1.Verdict {
	verdict := node.Verdict(n, service)
	listened := verdict == v1.Verdict_VERDICT_READY || verdict == v1.Verdict_VERDICT_SICK
	if listened && r.Peers.Reach(n, service) == health.Unreached {
		return v1.Verdict_VERDICT_SILENT
	}
	return verdict
}

// refuses reports whether a service leaves its new clients to better peers.
func (r *Rule) refuses(n *v1.Node, service string) bool {
	isLastResort := health.IsUnsteady(n, service) && r.IsSpared(n, service)
	return (isLastResort || r.Peers.Refuses(n, service)) && !r.keepsClients(n, service)
}

// yieldsToSilent reports whether a sick service leaves its clients to a silent peer whose port answers. Its gate
// stays open, for a balancer that uses only the nodes whose agents answer.
func (r *Rule) yieldsToSilent(n *v1.Node, service string) bool {
	onlySilentServe := r.Peers.AnyServes(n, service) && !r.Peers.AnyReady(n, service)
	return onlySilentServe && !r.keepsClients(n, service)
}

// mayGetClients is like GetsClients, for a path that has its own check.
func (r *Rule) mayGetClients(n *v1.Node, service string) bool {
	if r.Verdict(n, service) == v1.Verdict_VERDICT_SICK && r.yieldsToSilent(n, service) {
		return true
	}
	return r.isOpen(n, service)
}

// IsSpared reports whether the steady peers of a service on a node have room for all clients, and meet its floor.
func (r *Rule) IsSpared(n *v1.Node, service string) bool {
	floor := slice.Find(r.Topology.GetServices(), (*v1.Service).GetName, service).GetFloor()
	return r.Peers.SteadyHaveRoom(n, service) && r.Peers.Steady(service) >= int(floor)
}

// IsNeeded reports whether a sick or unsteady service keeps its full share of the clients, because its peers lack room.
func (r *Rule) IsNeeded(n *v1.Node, service string) bool {
	is := health.Of(n, service)
	lacksRoom := is.Outlook == health.Unsteady || is.Sick && r.Peers.LacksRoom(n, service)
	return lacksRoom && r.GetsClients(n, service)
}

// triesSilent reports whether a service on a silent node gets clients. Roster guesses only if no node has
// tested its port.
func (r *Rule) triesSilent(n *v1.Node, service string) bool {
	switch {
	case r.Peers.StillServes(n, service), !r.Peers.AnyListens(n, service):
		return true
	case r.Peers.Reach(n, service) == health.Unreached:
		return false
	}
	return r.doubtsSilence(n) || !r.Peers.AnyServes(n, service) && health.SilentPeer(n, service)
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
