package whatif

import (
	"cmp"
	"slices"

	"roster/fsm/placement"
	v1 "roster/proto/roster/v1"
)

// Interruptions returns each loss of one node, zone or region that leaves a service or some
// mailboxes without a ready node, sorted by kind and name. It examines these losses as
// [Cluster.Survive] does, but searches for no fixes. stop is as in [SurviveOptions]. If it
// ends the work early, the result is nil.
func (c *Cluster) Interruptions(stop func() bool) []*v1.Interruption {
	s := c.compact().newLossAnalysis()
	groups := s.harmful(slices.Concat(s.single(), s.zones(), s.regions()))
	if !s.examine(groups, SurviveOptions{Stop: stop}) {
		return nil
	}
	var all []*v1.Interruption
	for _, g := range groups {
		services, lasting := s.interrupted(g)
		if len(services) == 0 {
			continue
		}
		s.each(g, true, func(lost ...string) {
			all = append(all, &v1.Interruption{Kind: g.kind, Lost: lost[0], Services: services, LastingServices: lasting})
		})
	}
	slices.SortFunc(all, func(a, b *v1.Interruption) int {
		return cmp.Or(cmp.Compare(a.GetKind(), b.GetKind()), placement.Compare(a.GetLost(), b.GetLost()))
	})
	return all
}

// interrupted returns the services that an examined loss interrupts, and those of them that no
// failover brings back. Both lists are sorted.
func (s *lossAnalysis) interrupted(g *lossGroup) (services, lasting []string) {
	for _, key := range g.atOnce {
		service := s.c.Floors[s.keys[key]].GetService()
		services = append(services, service)
		if g.recovered[key] == 0 {
			lasting = append(lasting, service)
		}
	}
	for _, mailboxes := range g.gone {
		services = append(services, mailboxes.Service)
		lasting = append(lasting, mailboxes.Service)
	}
	slices.Sort(services)
	slices.Sort(lasting)
	return slices.Compact(services), slices.Compact(lasting)
}
