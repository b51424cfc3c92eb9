// Package traffic decides which nodes get new clients. It is pure: it takes node records and
// the time as arguments. It must not know sessions or gates. Begin reading at Count and Backends.
package traffic

import (
	"slices"
	"time"

	"roster/fsm/freeze"
	"roster/fsm/record"
	v1 "roster/proto/roster/v1"
)

// group names the nodes that can take each other's clients.
type group struct {
	service, store string
	// node is set if the mailboxes are on one node's disk.
	node string
}

func groupOf(n *v1.Node, service string) group {
	g := group{service: service, store: record.Store(n, service)}
	if g.store == record.Local {
		g.node = n.GetId()
	}
	return g
}

// health counts the nodes of a group. Nodes on which the service still starts do not count.
type health struct {
	ready, lost, failedChecks uint32
	// largest is the largest capacity.
	largest uint32
	// leaving is nil unless WithLeaving has set it.
	leaving *leaving
}

// Counts has the health of each service and store.
type Counts map[group]health

// Count counts the nodes that should serve.
func Count(nodes []*v1.Node) Counts {
	all := make(Counts)
	for _, n := range nodes {
		for _, a := range n.GetAssignments() {
			// A node that is down and has the flag of a stand-in has lost its slot.
			if a.GetWanted() != v1.Wanted_WANTED_SERVING || !record.Live(n) && a.GetStandIn() {
				continue
			}
			g, report := groupOf(n, a.GetService()), record.Report(n, a.GetService())
			h := all[g]
			h.largest = max(h.largest, n.GetCapacity())
			switch {
			case !record.Live(n), record.Fails(report):
				h.lost++
			case record.Serves(report):
				h.ready++
			}
			if record.Live(n) && record.CheckFailed(report) {
				h.failedChecks++
			}
			all[g] = h
		}
	}
	return all
}

// Refused returns the services for which a node must get no new clients: those that fail
// there, while at least half of the nodes with that service and store are ready. With fewer,
// all nodes take clients, so that a wrong check or an overload never closes every node.
// Sessions end when a service has failed for downAfter.
func (c Counts) Refused(n *v1.Node, freezes []*v1.Freeze, downAfter time.Duration, now time.Time) (all []*v1.RefusedService) {
	for _, a := range n.GetAssignments() {
		if a.GetWanted() == v1.Wanted_WANTED_SERVING && record.Fails(record.Report(n, a.GetService())) && c.refuses(n, a.GetService(), freezes) {
			since := a.GetUnreadyTime()
			all = append(all, &v1.RefusedService{Service: a.GetService(), EndSessions: since != nil && now.Sub(since.AsTime()) >= downAfter})
		}
	}
	return all
}

// refuses reports whether a service that fails on a node gets no clients. A freeze without
// restarts leaves them where they are.
func (c Counts) refuses(n *v1.Node, service string, freezes []*v1.Freeze) bool {
	h := c[groupOf(n, service)]
	return h.ready > 0 && h.ready >= h.lost && !slices.ContainsFunc(freezes, func(f *v1.Freeze) bool {
		return f.GetNoRestart() && slices.Contains(freeze.Services(f, n), service)
	})
}

// FailedChecks returns the number of failed checks among the services and stores of a node.
func (c Counts) FailedChecks(n *v1.Node) (sum uint32) {
	for _, a := range n.GetAssignments() {
		sum += c[groupOf(n, a.GetService())].failedChecks
	}
	return sum
}
