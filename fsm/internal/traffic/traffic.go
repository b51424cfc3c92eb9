// Package traffic decides which nodes get new clients, and with what weight. Gates, balancers, DNS,
// endpoints and status show its answer, and add no rule of their own. It is pure, and must not know
// sessions or file formats. Begin reading at Rule.GetsClients.
package traffic

import (
	"slices"
	"time"

	"roster/fsm/freeze"
	"roster/fsm/internal/schema"
	"roster/fsm/record"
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
	// Schema is that of the cluster. Members of two releases must compute the same zone.
	Schema schema.Number
	// Leaves reports whether planned work drains a service on a node later. It may be nil.
	Leaves func(node, service string) bool
}

// Rule answers for one state of a cluster. It never changes.
type Rule struct {
	Cluster
	half   Half
	shares map[group]*shares
}

// New returns the rule for a cluster.
func New(c Cluster) *Rule { return &Rule{c, CountHalf(c.Nodes), sharesOf(c)} }

// GetsClients reports whether a service on a node gets new clients. Only doubt fails open: a service
// that is gone never gets any.
func (r *Rule) GetsClients(n *v1.Node, service string) bool {
	h := r.half[groupOf(n, service)]
	switch verdict := record.Verdict(n, service); {
	case record.Unplaced(n, service):
		return false
	case record.CertificateRefused(record.Report(n, service)) && h.valid > 0 && !r.keepsClients(n, service):
		return false
	case verdict == v1.Verdict_VERDICT_SICK:
		return !h.closes(n, service) || r.keepsClients(n, service)
	case verdict == v1.Verdict_VERDICT_SILENT:
		return !record.Gone(n, service) && (r.doubtsSilence(n) || h.ready+h.sick == 0)
	default:
		return verdict == v1.Verdict_VERDICT_READY
	}
}

// keepsClients reports whether a freeze without restarts leaves the clients of a service where they are.
func (r *Rule) keepsClients(n *v1.Node, service string) bool {
	return slices.ContainsFunc(r.Freezes, func(f *v1.Freeze) bool {
		return f.GetNoRestart() && slices.Contains(freeze.Services(f, n), service)
	})
}

// doubtsSilence reports whether safe mode blames the network for the silence of a node. It does not if
// mainly checks fail, or if the node was down before safe mode began.
func (r *Rule) doubtsSilence(n *v1.Node) bool {
	if r.SafeMode == nil || r.SafeMode.GetSilentNodeCount() < r.SafeMode.GetFailingNodeCount() {
		return false
	}
	downBefore := n.GetStateChangeTime().AsTime().Before(r.SafeMode.GetStartTime().AsTime())
	return !downBefore || !r.Schema.Since(schema.Fourth)
}

// Refused returns the services whose new clients the agent of a node must turn away. Sessions end
// when a service has failed for down_after, and enough other nodes can take them.
func (r *Rule) Refused(n *v1.Node, now time.Time) (all []*v1.RefusedService) {
	downAfter := r.Topology.GetPolicy().GetDownAfter().AsDuration()
	for _, a := range n.GetAssignments() {
		service, since := a.GetService(), a.GetUnreadyTime()
		h := r.half[groupOf(n, service)]
		closes := h.closes(n, service)
		if a.GetWanted() == v1.Wanted_WANTED_DRAINING { // its sessions must not wait for drain_timeout
			if since, closes = a.GetChangeTime(), h.holds(); !closes {
				continue // an open gate stays open for drain_delay
			}
		}
		if report := record.Report(n, service); record.MayLoseClients(report) && !r.GetsClients(n, service) {
			lasts := record.FailsOrDrainsSick(report) && since != nil && now.Sub(since.AsTime()) >= downAfter
			all = append(all, &v1.RefusedService{Service: service, EndSessions: lasts && closes && !r.keepsClients(n, service)})
		}
	}
	return all
}

// FailedChecks returns the number of failed checks among the services and stores of a node.
func (r *Rule) FailedChecks(n *v1.Node) (sum uint32) {
	for _, a := range n.GetAssignments() {
		sum += r.half[groupOf(n, a.GetService())].failedChecks
	}
	return sum
}
