package judge

import (
	"slices"
	"time"
)

// Nothing moves under a freeze.

// Freeze is a freeze that the operator has ordered.
type Freeze struct {
	// Node and Service are its scope. An empty one means all.
	Node, Service string
	// It is certain from the answer to the order, From, to Until. Since the order took some time,
	// it may last until Latest. An order without an answer has no certain time.
	From, Until, Latest time.Time
}

func (f Freeze) covers(s Start) bool {
	return slices.Contains([]string{"", s.Node}, f.Node) && slices.Contains([]string{"", s.Service}, f.Service)
}

// frozenSince returns since when a service on a node is certainly frozen, or the zero time.
func (c *checker) frozenSince(s Start) time.Time {
	for _, f := range c.freezes {
		if f.covers(s) && c.now.After(f.From) && c.now.Before(f.Until) {
			return f.From
		}
	}
	return time.Time{}
}

func (c *checker) mayBeFrozen(s Start) ground {
	g := ground{excuse: OperatorHolds}
	for _, f := range c.freezes {
		if f.covers(s) {
			g.from = later(g.from, f.Latest)
		}
	}
	if !g.from.IsZero() && !c.wrongClock.from.IsZero() {
		return c.wrongClock // the freeze ends by that clock
	}
	return g
}

// forgetFreezes is for a restore, whose snapshot may lack them.
func (c *checker) forgetFreezes() {
	for i := range c.freezes {
		c.freezes[i].Until = time.Time{}
	}
}

// keepsFreeze judges a move that the leader has ordered.
func (c *checker) keepsFreeze(s Start) {
	if !c.frozenSince(s).IsZero() && !c.excused(c.wrongClock) {
		c.breaks(RuleConsent, "move-under-a-freeze", "%s moves on %s under a freeze", s.Service, s.Node)
	}
}

// agentKeepsFreeze judges a port that an agent closes.
func (c *checker) agentKeepsFreeze(s Start) {
	since := c.frozenSince(s)
	if !since.IsZero() && !c.excused(ground{InFlight, since}, c.unheard(s.Node), c.members(), c.wrongClock) {
		c.breaks(RuleConsent, "port-closes-under-a-freeze", "%s closes %s under a freeze", s.Node, s.Service)
	}
}
