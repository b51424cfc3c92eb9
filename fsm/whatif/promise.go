package whatif

import (
	"fmt"
	"slices"

	"roster/fsm/floor"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// maxPairGroups is the largest number of node groups for which a promise about two
// nodes is checked.
const maxPairGroups = 1000

// BrokenPromises lists the promises under `survives` that a topology does not keep, each
// with a fatal loss and a fix. It assumes that the topology is completely rolled out on the
// current nodes. The error wraps placement.ErrImpossible.
func (c *Cluster) BrokenPromises(top *v1.Topology) ([]*v1.Reason, error) {
	if top.GetSurvives() == nil || len(c.Nodes) == 0 {
		// Before the first node registers, no loss can be survived. This is not a
		// mistake in the topology.
		return nil, nil
	}
	settled, err := c.Under(top)
	if err != nil {
		return nil, fmt.Errorf("survive: %w", err)
	}
	s := settled.newLossAnalysis()
	promised := top.GetSurvives()
	groups := s.harmful(s.promised(promised))
	s.examine(groups, SurviveOptions{})
	return s.brokenPromises(groups, promised), nil
}

// promised returns the losses that the promises cover. It may leave out harmless
// ones.
func (s *lossAnalysis) promised(p *v1.Survives) []*lossGroup {
	var groups []*lossGroup
	if p.GetNodes() > 0 {
		groups = append(groups, s.single()...)
	}
	groups = append(groups, s.promisedPairs(p)...)
	if p.GetZones() > 0 {
		groups = append(groups, s.zones()...)
	}
	if p.GetRegions() > 0 {
		groups = append(groups, s.regions()...)
	}
	return groups
}

// promisedPairs returns the losses of two nodes that may break a promise. It returns none if
// there are too many groups; brokenPromises then says that the promise was not checked.
func (s *lossAnalysis) promisedPairs(p *v1.Survives) []*lossGroup {
	if p.GetNodes() < 2 || len(s.members) > maxPairGroups {
		return nil
	}
	pairs, _ := s.pairs(true)
	return pairs
}

// brokenPromises returns the promises that the examined losses break.
func (s *lossAnalysis) brokenPromises(groups []*lossGroup, p *v1.Survives) []*v1.Reason {
	var broken []*v1.Reason
	check := func(promise string, n uint32, of ...v1.LossKind) {
		if n == 0 {
			return
		}
		if label := labelOf[of[0]]; label != "" && len(s.ofKind(of[0])) == 0 {
			broken = append(broken, reasons.New(reasons.PromiseWithoutPlaces, "promise", promise, "count", reasons.Number(n), "label", label))
			return
		}
		if worst, lost, more := s.worst(groups, of); worst != nil {
			r := reasons.New(reasons.PromiseBroken, "promise", promise, "count", reasons.Number(n), "more", reasons.NumberOrEmpty(more))
			if worst.fixes == nil {
				worst.fixes = s.fixer().fixes(worst)
			}
			broken = append(broken, reasons.With(reasons.With(r, s.lossReason(worst, lost)), worst.fixes...))
		}
	}
	if nodes := p.GetNodes(); nodes > 1 {
		check("nodes", nodes, v1.LossKind_LOSS_KIND_NODE, v1.LossKind_LOSS_KIND_NODES)
		if len(s.members) > maxPairGroups {
			broken = append(broken, reasons.New(reasons.PromiseNotChecked, "promise", "nodes", "count", reasons.Number(nodes),
				"kinds", reasons.Number(len(s.members)), "most", reasons.Number(maxPairGroups)))
		}
	} else {
		check("nodes", nodes, v1.LossKind_LOSS_KIND_NODE)
	}
	check("zones", p.GetZones(), v1.LossKind_LOSS_KIND_ZONE)
	check("regions", p.GetRegions(), v1.LossKind_LOSS_KIND_REGION)
	if r := votersOf(s.c.Members).brokenPromise(p); r != nil {
		broken = append(broken, r)
	}
	return broken
}

// worst returns the group of fatal losses with the fewest lost nodes, or nil if no loss is
// fatal. name identifies one loss of that group, and others counts all other fatal losses.
func (s *lossAnalysis) worst(groups []*lossGroup, of []v1.LossKind) (worst *lossGroup, name []string, others int) {
	others = -1
	for _, g := range groups {
		if !g.fatal() || !slices.Contains(of, g.kind) {
			continue
		}
		others += g.count
		var first []string
		s.each(g, false, func(lost ...string) { first = lost })
		if worst == nil || len(first) < len(name) {
			worst, name = g, first
		}
	}
	return worst, name, others
}

// lossReason returns a reason that lists the consequences of a loss.
func (s *lossAnalysis) lossReason(g *lossGroup, lost []string) *v1.Reason {
	r := reasons.New(reasons.LossNotSurvived, "nodes", reasons.List(lost))
	if label := labelOf[g.kind]; label != "" {
		r = reasons.New(reasons.LossNotSurvived, "place", label+"="+g.name)
	}
	gone := slice.Map(g.atOnce, func(i int) string { return s.keys[i] })
	if len(gone) > 0 {
		reasons.With(r, reasons.New(reasons.ServiceLost, "services", reasons.List(gone)))
	}
	for _, i := range g.after {
		if g.recovered[i] == 0 && slices.Contains(g.atOnce, i) {
			continue // already listed as a lost service
		}
		f := s.c.Floors[s.keys[i]]
		reasons.With(r, reasons.New(reasons.FloorNotRestored, "service", f.GetService(), "part", floor.PartName(f.GetWhere()),
			"ready", reasons.Number(g.recovered[i]), "floor", reasons.Number(s.floors[i])))
	}
	return reasons.With(r, s.unreachable(g, lost)...)
}
