package dovecot

import (
	"context"
	"net/netip"
	"slices"

	"roster/agent/balancer"
)

// RefusesBalancers implements mailserver.ProxyJudge.
func (s *Server) RefusesBalancers(ctx context.Context, balancers []string) bool {
	settings, err := s.conf().All(ctx)
	return err == nil && trustsNone(settings.List("haproxy_trusted_networks"), balancers)
}

// trustsNone reports whether a list of networks has none of the balancers. Without known balancers, only
// an empty list is certain to have none.
func trustsNone(trusted, balancers []string) bool {
	if len(balancers) == 0 {
		return len(trusted) == 0
	}
	for _, one := range networks(balancers) {
		if slices.ContainsFunc(networks(trusted), one.Overlaps) {
			return false
		}
	}
	return true
}

func networks(texts []string) (all []netip.Prefix) {
	for _, text := range texts {
		if network, err := balancer.Network(text); err == nil {
			all = append(all, network)
		}
	}
	return all
}
