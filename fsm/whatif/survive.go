package whatif

import (
	"cmp"
	"slices"

	"google.golang.org/protobuf/types/known/timestamppb"

	"roster/fsm/placement"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

const (
	// maxConcrete is the largest number of nodes for which every loss is examined
	// and listed separately. In larger clusters, nodes that no rule distinguishes
	// are examined once.
	maxConcrete = 64
	// maxPaired is the largest number of nodes for which the loss of two nodes is
	// examined.
	maxPaired = 1000
	// maxFatal is the largest number of fatal losses that are listed separately.
	maxFatal = 1000
	// maxSimulated is the largest number of loss groups that are all simulated. If
	// more exist, only those that may be harmful are simulated.
	maxSimulated = maxConcrete * (maxConcrete + 1) / 2
)

// Survive examines every loss of a node, two nodes, a zone, a region, or members.
// It checks every promise, even if it does not list pairs. It returns nil if Stop ended it early.
func (c *Cluster) Survive(o SurviveOptions) *v1.SurviveResponse {
	return c.compact().survive(o)
}

func (c *Cluster) survive(o SurviveOptions) *v1.SurviveResponse {
	s := c.newLossAnalysis()
	answer := &v1.SurviveResponse{LeftOut: slices.Concat(s.faultsBefore(), c.assumesFence(), s.stores.leftOut(s.nodes), c.placesWithoutNodes(c.Topology))}
	groups, skipped := s.limitGroups(slices.Concat(s.single(), s.zones(), s.regions()))
	promised := c.Topology.GetSurvives()
	var unlisted []*lossGroup // pairs that only a promise needs
	switch {
	case !o.Pairs:
		unlisted = s.promisedPairs(promised)
	case len(s.nodes) > maxPaired:
		unlisted = s.promisedPairs(promised)
		answer.LeftOut = append(answer.LeftOut, reasons.New(reasons.PairsLeftOut, "most", reasons.Number(maxPaired), "count", reasons.Number(len(s.nodes))))
	default:
		pairs, harmless := s.pairs(len(s.members)*(len(s.members)+1)/2 > maxSimulated)
		groups, skipped = append(groups, pairs...), skipped+harmless
	}
	if skipped > 0 {
		answer.LeftOut = append(answer.LeftOut, reasons.New(reasons.HarmlessLossesLeftOut, "count", reasons.Number(skipped)))
	}
	if promised.GetMembers() > 0 && len(c.Members) == 0 {
		answer.LeftOut = append(answer.LeftOut, reasons.New(reasons.MembersLeftOut))
	}
	examined := slices.Concat(groups, unlisted)
	if !s.examine(examined, o) {
		return nil
	}
	answer.Unkept = s.brokenPromises(examined, promised)
	m := s.fixer()
	for _, g := range groups {
		if g.fatal() {
			if o.stopped() {
				return nil
			}
			g.fixes = m.fixes(g)
		}
	}
	fatalAtOnce := slice.Filter(groups, func(g *lossGroup) bool { return len(g.atOnce) > 0 })
	fatal := slice.Filter(groups, (*lossGroup).staysBroken)
	answer.Losses = append(s.listLosses(groups, len(s.nodes) <= maxConcrete), s.lostMembers()...)
	answer.FatalAtOnce = s.listLosses(fatalAtOnce, fewEnoughToList(fatalAtOnce))
	answer.Fatal = s.listLosses(fatal, fewEnoughToList(fatal))
	return answer
}

// limitGroups leaves out harmless losses if there are too many, and returns how many it
// left out.
func (s *lossAnalysis) limitGroups(groups []*lossGroup) (left []*lossGroup, skipped int) {
	if len(groups) <= maxSimulated {
		return groups, 0
	}
	left = s.harmful(slices.Clone(groups))
	return left, len(groups) - len(left)
}

// fewEnoughToList reports whether the losses are few enough to list each one
// separately.
func fewEnoughToList(groups []*lossGroup) bool {
	n := 0
	for _, g := range groups {
		n += g.count
	}
	return n <= maxFatal
}

// listLosses converts losses for the answer, sorted by kind and name. If concrete is
// true, it lists each loss. Otherwise it lists one for each group.
func (s *lossAnalysis) listLosses(groups []*lossGroup, concrete bool) []*v1.Loss {
	var losses []*v1.Loss
	for _, g := range groups {
		services := s.c.serviceLosses(s.keys, s.ready, g.ready, g.recovered)
		write := func(lost ...string) {
			losses = append(losses, &v1.Loss{
				Kind: g.kind, Lost: lost, Services: services, Fixes: g.fixes, Shortages: g.shortages,
				Unreachable: s.unreachable(g, lost), Alike: uint32(g.alike), Quorum: true, OutageDuration: g.outage,
			})
		}
		s.each(g, concrete, write)
	}
	slices.SortStableFunc(losses, func(a, b *v1.Loss) int {
		return cmp.Or(cmp.Compare(a.GetKind(), b.GetKind()), slices.CompareFunc(a.GetLost(), b.GetLost(), placement.Compare))
	})
	return losses
}

// lostMembers returns the losses of one voter, two voters, and so on. The nodes continue to
// serve, but without a quorum nothing is repaired. A voter that is already lost comes last.
func (s *lossAnalysis) lostMembers() []*v1.Loss {
	e := votersOf(s.c.Members)
	answers := func(m *v1.Member) bool { return Available(m.GetState()) }
	e.voters = append(slice.Filter(e.voters, answers), slices.DeleteFunc(slices.Clone(e.voters), answers)...)
	var losses []*v1.Loss
	for n := 1; n <= len(e.voters); n++ {
		lost, loss := map[string]bool{}, &v1.Loss{Kind: v1.LossKind_LOSS_KIND_MEMBERS, Alike: choose(len(e.voters), n)}
		for _, m := range e.voters[:n] {
			lost[m.GetId()], loss.Lost = true, append(loss.Lost, memberName(m))
		}
		_, loss.Quorum = e.without(lost)
		loss.Services = s.c.serviceLosses(s.keys, s.ready, s.ready, s.ready)
		losses = append(losses, loss)
	}
	return losses
}

// choose returns the number of ways to choose k of n things.
func choose(n, k int) uint32 {
	ways := 1
	for i := 1; i <= k; i++ {
		ways = ways * (n - k + i) / i
	}
	return uint32(ways)
}

// maxFatalListed limits how many fatal losses Survivability names.
const maxFatalListed = 5

// maxPairWork limits the number of pairs that Survivability simulates, multiplied by the number
// of nodes. It is enough for all pairs of maxConcrete nodes.
const maxPairWork = maxSimulated * maxConcrete

// Survivability returns whether the cluster would now survive the loss of any one node,
// zone or region. AnyZone is false if no node has a zone, and likewise AnyRegion. If a promise
// about two nodes takes too long to check, Unkept says so. For the loss of members, see LossOfMembers.
func (c *Cluster) Survivability() *v1.Survival {
	s := c.newLossAnalysis()
	groups := s.harmful(slices.Concat(s.single(), s.zones(), s.regions()))
	promised := c.Topology.GetSurvives()
	pairs := s.promisedPairs(promised)
	affordable := min(len(pairs), maxPairWork/max(len(s.nodes), 1))
	examined := slices.Concat(groups, pairs[:affordable])
	s.examine(examined, SurviveOptions{})
	o := &v1.Survival{
		AnyNode: len(s.nodes) > 0, AnyZone: len(s.zones()) > 0, AnyRegion: len(s.regions()) > 0,
		Unkept: s.brokenPromises(examined, promised), Time: timestamppb.New(c.Now),
	}
	if worst, _, _ := s.worst(examined, []v1.LossKind{v1.LossKind_LOSS_KIND_NODE, v1.LossKind_LOSS_KIND_NODES}); worst == nil && affordable < len(pairs) {
		o.Unkept = append(o.Unkept, reasons.New(reasons.PromiseLeftToSurvive))
	}
	counts, harmed := s.avoidableKinds(), map[v1.LossKind]bool{}
	for _, g := range groups {
		if !g.fatal() {
			continue
		}
		if counts[g.kind] && !harmed[g.kind] && s.needsOperator(g) {
			harmed[g.kind] = true
			o.Harmful = append(o.Harmful, s.harmReason(g))
		}
		switch g.kind {
		case v1.LossKind_LOSS_KIND_NODE:
			o.AnyNode = false
		case v1.LossKind_LOSS_KIND_ZONE:
			o.AnyZone = false
		case v1.LossKind_LOSS_KIND_REGION:
			o.AnyRegion = false
		}
		s.each(g, true, func(lost ...string) {
			if len(o.Fatal) < maxFatalListed {
				o.Fatal = append(o.Fatal, s.lossReason(g, lost))
			}
		})
	}
	return o
}
