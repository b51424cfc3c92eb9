package judge

import (
	"slices"
	"time"
)

// Nothing moves without the approval that the policy asks for.

type consentState struct {
	freezes []Freeze
	// orderedAt is the time of the last order. changedAt is that of the last one that may approve any move.
	orderedAt, changedAt time.Time
	// done is when status last said that no rollout is open.
	done time.Time
	// ordered has the nodes that were drained or undrained.
	ordered map[string]bool
	// granted has the moves of approved plans that have not happened yet. A freeze may hold them.
	granted []Start
	// newest has the moves of the last approved plan that has any.
	newest []Start
}

func (c *checker) order(f Fact) {
	c.orderedAt = f.At
	if len(f.Starts) > 0 {
		c.granted, c.newest = append(c.granted, f.Starts...), f.Starts
	}
	switch f.Order {
	case Change:
		c.changedAt = later(c.changedAt, f.At.Add(f.Unnoticed))
	case OnNode:
		c.ordered[f.Node] = true
		if f.Drain != "" && c.look.Hosts[f.Node].Drain == "" {
			c.drainedAt[f.Node] = f.At
		}
	}
}

// consent judges the moves of a new set. The first set after a join or a restore only says what runs.
func (c *checker) consent(set Fact) {
	sets := c.sets[set.Node]
	restored := len(sets) > 0 && sets[len(sets)-1].Version.Epoch != set.Version.Epoch
	if set.Observes || restored || c.look.Hosts[set.Node].Removed {
		return
	}
	for _, service := range sortedKeys(c.look.Hosts[set.Node].Services) {
		s, was, is := Start{set.Node, service}, c.wants[set.Node][service], set.Wants[service]
		if was == is {
			continue
		}
		c.tally.Cases[RuleConsent]++
		c.keepsFreeze(s)
		switch was {
		case Nothing:
			c.approved(s, "start", slices.Contains(set.StandIns, service))
		case Serving:
			c.approved(s, "drain", false)
		}
	}
}

// approved judges the start or the drain of a service. The start of a stand-in is a repair.
func (c *checker) approved(s Start, move string, standIn bool) {
	granted := slices.Contains(c.granted, s)
	c.granted = slices.DeleteFunc(c.granted, func(g Start) bool { return g == s })
	needsApproval := c.topology.Repair != Auto && (standIn || c.topology.Rebalance != Auto)
	// An approved plan that gains moves is pending again, but only the new moves wait.
	waited := c.said != nil && slices.Contains(c.said.Waiting, s) && !(granted && slices.Contains(c.newest, s))
	if !waited && (granted || !needsApproval) {
		return
	}
	// A rollout approves only its own moves, and no repair that becomes necessary later.
	lost := func(_ string, h Host) bool { return h.Faulty && h.Services[s.Service].Wants == Serving }
	laterRepair := standIn && c.anyHost(Client{}, lost) && c.now.After(c.changedAt)
	inRollout := !c.done.After(c.changedAt) && !laterRepair
	grounds := []ground{
		c.given(OpenOrder, inRollout || c.replacesOrReturns(s)),
		c.oldSchema.only(len(c.ordered) > 0), // an order cannot name its nodes yet
	}
	for _, node := range sortedKeys(c.look.Hosts) {
		// A fault or its end gives the move another cause, which the policy may allow.
		grounds = append(grounds, c.faulty(node).only(!needsApproval), c.recentFault(node).only(!needsApproval))
	}
	if !c.excused(grounds...) {
		c.breaks(RuleConsent, move+"-without-approval", "nobody has approved the %s of %s on %s", move, s.Service, s.Node)
	}
}

// replacesOrReturns reports whether a drain or an undrain may need a move: its node was drained,
// or a drained node with the same store has had the service.
func (c *checker) replacesOrReturns(s Start) bool {
	for node := range c.ordered {
		had := slices.ContainsFunc(c.sets[node], func(f Fact) bool { return f.Wants[s.Service] != Nothing })
		if node == s.Node || had && c.look.Hosts[node].Store == c.look.Hosts[s.Node].Store {
			return true
		}
	}
	return false
}
