package eligible

import (
	"slices"

	"roster/fsm/location"
	"roster/fsm/record"
	v1 "roster/proto/roster/v1"
)

// forbiddenAlwaysOn returns an always-on service that would run on the node although the node
// lacks the labels that it requires. This happens when one daemon runs both services. It
// returns nil if there is none.
func (r *Rules) forbiddenAlwaysOn(n *v1.Node, s *Service) *v1.Service {
	daemon := record.Claim(n, s.GetName()).GetDaemon()
	for _, c := range n.GetClaims().GetServices() {
		if !c.GetAlwaysOn() || c.GetName() == s.GetName() || daemon == "" || c.GetDaemon() != daemon {
			continue
		}
		if always := r.settings[c.GetName()]; !location.Matches(n, always.GetRequires()) {
			return always
		}
	}
	return nil
}

// alwaysOn reports whether any node has an always-on service that requires labels.
func (r *Rules) alwaysOn(nodes []*v1.Node) bool {
	return slices.ContainsFunc(nodes, func(n *v1.Node) bool {
		return slices.ContainsFunc(n.GetClaims().GetServices(), func(c *v1.ServiceClaim) bool {
			return c.GetAlwaysOn() && len(r.settings[c.GetName()].GetRequires()) > 0
		})
	})
}
