package eligible

import (
	"maps"
	"slices"

	"roster/fsm/location"
	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

// forbiddenAlwaysOn returns an always-on service that shares a daemon with s and requires
// labels that the node lacks. Starting s would start that service too. The result is nil
// if there is no such service.
func (r *Rules) forbiddenAlwaysOn(n *v1.Node, s *Service) *v1.Service {
	daemon := node.Claim(n, s.GetName()).GetDaemon()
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
	if !slices.ContainsFunc(slices.Collect(maps.Values(r.settings)), func(s *v1.Service) bool { return len(s.GetRequires()) > 0 }) {
		return false
	}
	return slices.ContainsFunc(nodes, func(n *v1.Node) bool {
		return slices.ContainsFunc(n.GetClaims().GetServices(), func(c *v1.ServiceClaim) bool {
			return c.GetAlwaysOn() && len(r.settings[c.GetName()].GetRequires()) > 0
		})
	})
}
