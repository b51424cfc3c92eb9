package judge

import (
	"slices"
	"time"
)

// Planned work keeps the quorum, and cuts no session early. A node gets no clients while granted
// work runs on it, unless the operator has asked for work without a drain.

type workState struct {
	// ended has the maintenances that were done or aborted.
	ended map[uint64]bool
	// drainedAt is when the present or last drain of each node was ordered.
	drainedAt map[string]time.Time
}

func (c *checker) work() {
	for _, node := range sortedKeys(c.look.Hosts) {
		h, was := c.look.Hosts[node], c.before.Hosts[node]
		c.keepsMail(node)
		if h.InPlace {
			c.worksInPlace(node)
		} else if h.Work {
			c.closedForWork(node)
		}
		if h.Work && !was.Work {
			c.keepsQuorum(node)
		}
	}
	m := c.look.Maintenance
	if m.Active && c.ended[m.ID] && !c.before.Maintenance.Active && !c.excused(c.oldSchema) {
		c.breaks(RuleWork, "ended-maintenance-returns", "a maintenance that had ended is active again")
	}
	c.ended[m.ID] = c.ended[m.ID] || !m.Active
	if c.h.LocalDisks && len(m.Away) > 1 {
		c.breaks(RuleWork, "two-outages", "a maintenance has %v at once, and their users have no other node", m.Away)
	}
}

func (c *checker) closedForWork(node string) {
	c.tally.Cases[RuleWork]++
	h, cause := c.look.Hosts[node], "clients-during-work"
	if h.TakenOver {
		cause += "/other-user-resumed"
	}
	for _, service := range sortedKeys(h.Services) {
		if state := h.Services[service].State; state == Works || state == Sick {
			c.breaks(RuleWork, cause, "%s accepts clients of %s while a command runs on it", node, service)
		}
	}
}

// worksInPlace judges a node of a maintenance without drains. It is the only one with a command. While that runs, or
// has left it broken, it gets no further users unless another host has failed.
func (c *checker) worksInPlace(node string) {
	h := c.look.Hosts[node]
	if !h.Work && !h.BrokenByWork {
		return
	}
	c.tally.Cases[RuleWork]++
	others := slices.DeleteFunc(sortedKeys(c.look.Hosts), func(other string) bool { return other == node })
	if h.Work && slices.ContainsFunc(others, func(other string) bool { return c.look.Hosts[other].Work }) {
		c.breaks(RuleWork, "two-in-place", "a command runs on %s and on another node, and neither is drained", node)
	}
	for _, u := range c.look.Users {
		wasThere := func(was User) bool { return was.Name == u.Name && was.Store == u.Store && was.isOpenOn(node) }
		arrives := !u.WithVerifier && !u.IsVerifier && u.isOpenOn(node) && !slices.ContainsFunc(c.before.Users, wasThere)
		if arrives && !c.excused(c.recentFault(others...)) {
			c.breaks(RuleUsers, "changed-host-gets-users", "%s gets the user %s, although it has not proven itself", node, u.Name)
		}
	}
}

// keepsQuorum judges a command that begins. It may stop its host at any moment.
func (c *checker) keepsQuorum(node string) {
	if !slices.ContainsFunc(c.look.Members, func(m Member) bool { return m.Host == node && m.Works }) {
		return
	}
	left, lostLast := 0, time.Time{}
	for _, m := range c.look.Members {
		switch h := c.look.Hosts[m.Host]; {
		case h.Work || h.Off:
		case m.Works:
			left++
		default:
			lostLast = later(lostLast, m.LastWorked)
		}
	}
	if 2*left <= len(c.look.Members) && !c.excused(ground{Notice, lostLast}) {
		c.breaks(RuleWork, "quorum", "a command begins on %s, and only %d of %d members work elsewhere", node, left, len(c.look.Members))
	}
}

// cut judges the end of sessions whose service works.
func (c *checker) cut(f Fact) {
	c.tally.Cases[RuleWork]++
	c.tally.Measure.CutSessions += f.Sessions
	h, s := c.look.Hosts[f.Node], c.instance(f.Node, f.Service)
	doubt := c.given(WrongCheck, f.WrongCheck)
	if !f.Closed && !s.stopping {
		if !c.excused(doubt) {
			c.breaks(RuleClients, "healthy-session-cut", "%s ends sessions of %s, although it works", f.Node, f.Service)
		}
		return
	}
	if !c.now.Before(s.sessionsUntil) {
		return
	}
	ends := s.sessionsUntil
	if deadline := c.drainedAt[f.Node].Add(h.Deadline); h.Deadline > 0 && deadline.Before(ends) && !c.drainedAt[f.Node].IsZero() {
		ends = deadline
	}
	left, lastPart := ends.Sub(c.now), min(ends.Sub(s.drainBegan)/10, Excuses[GradualEnd].Limit)
	if !c.excused(c.given(Deadline, left <= 0), c.given(GradualEnd, left <= lastPart+Excuses[InFlight].Limit), doubt, c.recentFault(f.Node), c.wrongClock) {
		c.breaks(RuleWork, "session-cut-early", "%s ends sessions of %s %s before the end of its drain", f.Node, f.Service, left)
	}
}
