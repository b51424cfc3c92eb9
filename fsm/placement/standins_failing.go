package placement

import (
	"slices"

	"roster/internal/health"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// While a floor lacks nodes, Roster tries one node after the other, and a backoff only orders them. It keeps
// those that fail, so it tries none twice, and a fault that all of them share leaves no backoff. The
// exception is a start that may end the node's own services.

// keepFailing adds the failing stand-ins of a service that one of its floors may still need.
func (s *standIns) keepFailing(service int, d *serviceFloors, failing []standIn) {
	var proven *serviceFloors
	for _, x := range failing {
		if x.service != service {
			continue
		}
		if proven == nil {
			proven = s.provenFloors(service)
		}
		switch floors := d.of(s.nodes[x.node].Node); {
		case slices.ContainsFunc(floors, d.isShort):
			x.reason = s.onlyNodeReason(service, x.node)
			s.add(x)
		case slices.ContainsFunc(floors, proven.isShort) && s.mayKeepTrying(x.node, service):
			s.add(x)
		}
	}
}

// provenFloors returns the floors of a service with the nodes that keep it, and have been ready for return_after.
func (s *standIns) provenFloors(service int) *serviceFloors {
	return s.floors[service].withMembers(s.nodes, func(i int) bool {
		keeps := s.hasSlotFor(i, service) || slices.Contains(s.of[i], service)
		return keeps && s.isProven(&s.nodes[i], service)
	})
}

// mayKeepTrying reports whether a service that fails on a node is a stand-in that does no harm there.
func (s *standIns) mayKeepTrying(i, service int) bool {
	n := &s.nodes[i]
	if n.services[service].asMember != absent {
		return false // it has failed for replace_after, and another node has its slot
	}
	answers := health.Runs(node.Report(n.Node, s.services[service].GetName()))
	return answers || !s.sharesDaemonWithSlot(i, service)
}

// mayTryAgain reports whether a node is in backoff for a service, and another failure there would do no harm.
func (s *standIns) mayTryAgain(i, service int) bool {
	backoff := slice.Find(s.nodes[i].GetBackoffs(), (*v1.Backoff).GetService, s.services[service].GetName())
	if backoff == nil {
		return false
	}
	answered := backoff.GetReason().GetCode() == reasons.ServiceCheckFails
	return answered || !s.sharesDaemonWithSlot(i, service)
}

// sharesDaemonWithSlot reports whether the daemon of a service on a node also has a service of its slots.
func (m *membership) sharesDaemonWithSlot(i, service int) bool {
	n := m.nodes[i].Node
	daemon := node.Claim(n, m.services[service].GetName()).GetDaemon()
	return slices.ContainsFunc(n.GetClaims().GetServices(), func(c *v1.ServiceClaim) bool {
		other, named := m.numbers[c.GetName()]
		return named && daemon != "" && c.GetDaemon() == daemon && m.hasSlotFor(i, other)
	})
}
