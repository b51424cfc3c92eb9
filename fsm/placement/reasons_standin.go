package placement

import (
	"roster/fsm/eligible"
	"roster/fsm/location"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// staysReason returns why an existing stand-in stays.
func (c *cluster) staysReason(x standIn, why *v1.Reason) *v1.Reason {
	reason := reasons.With(reasons.New(reasons.StandInStays, "pool", c.pools[x.pool].GetName()), why)
	if n := &c.nodes[x.node]; n.down {
		reasons.With(reason, reasons.New(reasons.NodeDown, "node", n.GetId()))
	}
	return reason
}

// replacementReason returns why a node replaces a lost member.
func (s *standIns) replacementReason(services []int, from, i int) *v1.Reason {
	r := s.rank(from, i, services)
	return reasons.With(reasons.New(reasons.StandInForMember, "by", r.chosenBy(false), "member_of", s.memberOf(i)), s.lossReason(from, services))
}

// forFloorReason returns why a node stands in for a floor. from is the lost node, or noNode.
func (s *standIns) forFloorReason(service int, x *floorCount, from int, best *candidate) *v1.Reason {
	reason := reasons.New(reasons.StandInForFloor, "service", s.services[service].GetName(), "floor", reasons.Number(x.least), "part", x.name,
		"by", best.rank.chosenBy(true), "member_of", s.memberOf(best.node))
	if x.ofPeers && x.least > 1 {
		reason.Args["sick"] = reasons.Flag(true)
	}
	if from != noNode {
		reasons.With(reason, s.lossReason(from, []int{service}))
	}
	return reason
}

// onlyNodeReason returns why a stand-in stays although its service fails.
func (s *standIns) onlyNodeReason(service, i int) *v1.Reason {
	name := s.services[service].GetName()
	return reasons.With(reasons.New(reasons.NoOtherNode, "service", name), reasons.New(reasons.ServiceNotReady, "service", name, "node", s.nodes[i].GetId()))
}

// chosenBy returns why a node was chosen, as an argument for the reason. The parameter
// `one` is true if the node stands in for a single service.
func (a *rank) chosenBy(one bool) string {
	switch {
	case a.presence == serving && one:
		return "serving"
	case !a.otherZone:
		return "same_zone"
	case !a.otherRegion:
		return "same_region"
	}
	return "rank"
}

// memberOf returns the exclusive pool of a node, or an empty string.
func (s *standIns) memberOf(i int) string {
	if s.hasNoSlot(i) {
		return ""
	}
	return s.pools[s.slots[i][0]].GetName()
}

// maxListedLosses limits how many lost nodes a shortage names.
const maxListedLosses = 8

// floorShortReason returns why a floor is not met.
func (s *standIns) floorShortReason(service int, x *floorCount) *v1.Reason {
	name := s.services[service].GetName()
	counts := map[eligible.Code]int{}
	var lost []int
	for i := range s.nodes {
		n := &s.nodes[i]
		if !location.Matches(n.Node, x.where) {
			continue
		}
		counts[s.standInRefusal(i, service)]++
		if n.hasLost(service) {
			lost = append(lost, i)
		}
	}
	reason := reasons.New(reasons.FloorShort, "service", name, "floor", reasons.Number(x.least), "part", x.name, "got", reasons.Number(x.have))
	switch why := eligible.Count(counts, "service", name); {
	case len(why) > 0:
		reasons.With(reason, why...)
	case x.nodes == x.have:
		reasons.With(reason, reasons.New(reasons.NoOtherNode, "service", name))
	default:
		for _, i := range s.sortedByID(lost)[:min(len(lost), maxListedLosses)] {
			reasons.With(reason, s.lossReason(i, []int{service}))
		}
	}
	if counts[eligible.DataElsewhere] > 0 {
		reasons.With(reason, s.mailboxReasons([]int{service})...)
	}
	return reason
}
