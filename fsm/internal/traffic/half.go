package traffic

import (
	"roster/fsm/record"
	"roster/internal/health"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// counts counts the nodes of a group.
type counts struct {
	ready, sick, failedChecks uint32
	// lost counts the nodes that were ready and are not now. A start that never worked is not
	// among them, and neither is a restart that Roster has ordered.
	lost uint32
	// valid and expired count the ready nodes whose certificates clients accept and refuse.
	valid, expired uint32
}

// countReady adds 1 or subtracts 1 for a ready service.
func (h *counts) countReady(r *v1.ServiceReport, by int32) {
	h.ready += uint32(by)
	if r.GetCertificate().Accepted() {
		h.valid += uint32(by)
	} else if r.GetCertificate().Refused() {
		h.expired += uint32(by)
	}
}

// holds reports whether at least half of the nodes are ready. With fewer, sick nodes take clients,
// so that a wrong check or an overload never closes every node.
func (h counts) holds() bool { return h.ready > 0 && h.ready >= h.lost }

// Half has the health of each service and store.
type Half map[health.Group]counts

// CountHalf counts the nodes that should serve.
func CountHalf(nodes []*v1.Node) Half {
	all := make(Half)
	for n, a := range health.Assigned(nodes) {
		g, verdict := health.GroupOf(n, a.GetService()), record.Verdict(n, a.GetService())
		h := all[g]
		if verdict == v1.Verdict_VERDICT_READY {
			h.countReady(record.Report(n, a.GetService()), 1)
		} else if a.GetUnreadyTime() != nil && !restarts(n, a) {
			h.lost++
		}
		if verdict == v1.Verdict_VERDICT_SICK {
			h.sick++
			if record.CheckFailed(record.Report(n, a.GetService())) {
				h.failedChecks++
			}
		}
		all[g] = h
	}
	return all
}

// restarts reports whether a service is not ready only because a move restarts its daemon.
func restarts(n *v1.Node, a *v1.Assignment) bool {
	return record.Live(n) && record.Report(n, a.GetService()).GetState() == v1.ServiceState_SERVICE_STATE_STARTING &&
		a.GetRestartTime() != nil && !a.GetRestartTime().AsTime().Before(a.GetUnreadyTime().AsTime())
}

// Needs returns why planned work must leave a ready service on a node, or nil. Without that node,
// sick nodes or expired certificates would get clients, or more of them.
func (all Half) Needs(n *v1.Node, service string) *v1.Reason {
	h := all[health.GroupOf(n, service)]
	if h.valid == 1 && h.expired > 0 && record.Report(n, service).GetCertificate().Accepted() {
		return reasons.New(reasons.LastValidCertificate, "service", service, "node", n.GetId())
	}
	if h.sick == 0 || (counts{ready: h.ready - 1, lost: h.lost}).holds() {
		return nil
	}
	return reasons.New(reasons.SickNodesNeedIt, "service", service, "node", n.GetId(), "ready", reasons.Number(h.ready), "sick", reasons.Number(h.sick))
}

// NeedsSick returns why a service whose check fails must stay on a node, or nil. While
// no node is ready, it may be the only one that works, and its clients would go to the other sick nodes.
func (all Half) NeedsSick(n *v1.Node, service string) *v1.Reason {
	own := health.GroupOf(n, service)
	h := all[own]
	if h.sick < 2 || !record.CheckFailed(record.Report(n, service)) || !record.MayWork(n, service) {
		return nil
	}
	for g, other := range all { // a node without `storage` may have the mailboxes of any store
		if other.ready > 0 && g.Service == service && (g == own || g.Store == "" || own.Store == "") {
			return nil
		}
	}
	return reasons.New(reasons.SickNodesNeedIt, "service", service, "node", n.GetId(), "ready", "0", "sick", reasons.Number(h.sick))
}

// Take counts a ready service as taken away by planned work.
func (all Half) Take(n *v1.Node, service string) {
	g := health.GroupOf(n, service)
	h := all[g]
	h.countReady(record.Report(n, service), -1)
	all[g] = h
}
