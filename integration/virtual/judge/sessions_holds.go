package judge

import "time"

// No session ends for its node's share during an outage, safe mode, a freeze, a maintenance or the bake of a canary,
// beside a fault that shows from outside, or without the approval that the policy asks for.

type (
	inMaintenance struct{}
	outOfService  struct{ node string }
	failsOutside  struct{ node string }
)

// noteHolds notes since when each hold lasts. Sessions end between two observations.
func (c *checker) noteHolds() {
	c.safeModeSince()
	if c.look.Maintenance.Active {
		c.since(inMaintenance{})
	}
	for node, h := range c.look.Hosts {
		switch i := h.Services["imap"]; {
		case i.Wants != Serving:
		case i.State != Works:
			c.since(outOfService{node})
		case c.look.Verified && (h.FailsUnseen || h.BansBalancer):
			c.since(failsOutside{node})
		}
	}
}

// isNews reports whether an agent may not know yet what the members have known since a time.
func (c *checker) isNews(since time.Time, node string) bool {
	isCutOff := c.holdsNow(c.unheard(node)) || c.holdsNow(c.members())
	return c.excused(ground{Heartbeats, since}, ground{Silence, since}.only(isCutOff))
}

func (c *checker) keepsHolds(f Fact) {
	holds := func(since time.Time) bool { return !since.IsZero() && !c.isNews(since, f.Node) }
	if holds(c.safeModeSince()) {
		c.breaks(RuleSessions, "in-safe-mode", "%s ends a session in safe mode", f.Node)
	}
	if holds(c.frozenSince(Start{f.Node, f.Service})) && !c.excused(c.wrongClock) {
		c.breaks(RuleSessions, "under-a-freeze", "%s ends a session under a freeze", f.Node)
	}
	if holds(c.periods[inMaintenance{}]) {
		c.breaks(RuleSessions, "in-a-maintenance", "%s ends a session during a maintenance", f.Node)
	}
	if holds(c.canaryBakesSince()) && !c.excused(c.wrongClock) {
		c.breaks(RuleSessions, "in-a-bake", "%s ends a session during the bake of a canary", f.Node)
	}
	if s := c.spreadOf(f.Store); c.topology.Rebalance != Auto && !c.isAllowed(s) && holds(later(s.assignedAt, c.appliedAt)) {
		c.breaks(RuleSessions, "without-approval", "%s ends a session, and nobody has approved that", f.Node)
	}
	for _, node := range sortedKeys(c.look.Hosts) {
		if c.look.Hosts[node].Store == f.Store {
			c.waitsForOutage(f, node)
			c.waitsForUnseenFault(f, node)
		}
	}
}

// isAllowed reports whether the operator has let sessions end, for the present topology and nodes.
func (c *checker) isAllowed(s *spread) bool {
	return s.allowedAt.After(later(s.assignedAt, c.appliedAt))
}

// waitsForOutage judges the end of a session while a peer fails. After replace_after, the operator's policy
// takes that node for lost, and the others share its clients.
func (c *checker) waitsForOutage(f Fact, peer string) {
	began, fails := c.periods[outOfService{peer}]
	if !fails || c.now.Sub(began) > c.topology.ReplaceAfter-arrives {
		return
	}
	blind := c.given(NoResult, c.look.Hosts[peer].LosesResults)
	if !c.excused(append(c.timeToNotice(began, f.Service, peer), blind, c.members(), c.wrongClock)...) {
		c.breaks(RuleSessions, "in-an-outage", "%s ends a session while %s fails", f.Node, peer)
	}
}

// waitsForUnseenFault judges the end of a session while a peer passes its checks, and fails a verifier or a
// balancer. The client could move to that peer.
func (c *checker) waitsForUnseenFault(f Fact, peer string) {
	began, fails := c.periods[failsOutside{peer}]
	if !fails {
		return
	}
	reportable := later(began, c.while(Rounds, "verifier", false).from)
	reported := reportable.Add(Excuses[Rounds].Limit)
	if !c.excused(ground{Rounds, reportable}, c.wrongClock) && !c.isNews(reported, f.Node) {
		c.breaks(RuleSessions, "beside-an-unseen-fault", "%s ends a session while %s fails from outside", f.Node, peer)
	}
}
