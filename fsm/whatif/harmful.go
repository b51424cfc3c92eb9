package whatif

import (
	"slices"

	"roster/fsm/location"
	"roster/internal/mail/background"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// This file chooses the fatal losses that an operator should prevent before production.

// avoidableKinds leaves out the loss of the only zone or region of the nodes.
func (s *lossAnalysis) avoidableKinds() map[v1.LossKind]bool {
	return map[v1.LossKind]bool{
		v1.LossKind_LOSS_KIND_NODE:   true,
		v1.LossKind_LOSS_KIND_ZONE:   len(location.Zones(s.nodes)) > 1,
		v1.LossKind_LOSS_KIND_REGION: len(location.Regions(s.nodes)) > 1,
	}
}

// needsOperator reports whether a loss does more than interrupt a background task. Some tasks run on only one node.
func (s *lossAnalysis) needsOperator(g *lossGroup) bool {
	hasClients := func(key int) bool { return !slices.Contains(background.All(), s.keys[key]) }
	return g.staysBroken() || slices.ContainsFunc(g.atOnce, hasClients)
}

func (s *lossAnalysis) harmReason(g *lossGroup) *v1.Reason {
	r := reasons.New(reasons.NodeLossHarms)
	if label := labelOf[g.kind]; label != "" {
		r = reasons.New(reasons.PlaceLossHarms, "label", label)
	}
	s.each(g, false, func(lost ...string) { reasons.With(r, s.lossReason(g, lost)) })
	return r
}
