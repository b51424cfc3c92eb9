package judge

import (
	"slices"
	"time"
)

// A node gets no clients while granted work runs on it. Nothing moves without the approval that the
// policy asks for.

type consentState struct {
	// approvedAt is the time of the last order that may approve any move.
	approvedAt time.Time
	// done is when status last said that no rollout is open.
	done time.Time
	// ordered has the time of the last drain or undrain of each node.
	ordered map[string]time.Time
	// ended has the maintenances that were done or aborted.
	ended map[uint64]bool
	// granted has the starts of approved plans that have not happened yet. A freeze may hold them.
	granted []Start
	// newest has the starts of the last approved plan that has any.
	newest []Start
}

func (c *checker) order(f Fact) {
	if len(f.Starts) > 0 {
		c.granted, c.newest = append(c.granted, f.Starts...), f.Starts
	}
	switch f.Order {
	case Change:
		c.approvedAt = later(c.approvedAt, f.At.Add(f.Unnoticed))
	case OnNode:
		c.ordered[f.Node] = f.At
	}
}

// work judges the hosts on which an operator's command runs.
func (c *checker) work() {
	for _, node := range sortedKeys(c.look.Hosts) {
		h := c.look.Hosts[node]
		if !h.Work {
			continue
		}
		c.tally[RuleConsent]++
		for service, i := range h.Services {
			cause := "clients-during-work"
			if h.TakenOver {
				cause += "/other-user-resumed"
			}
			if i.State == Works || i.State == Sick {
				c.breaks(RuleConsent, cause, "%s accepts clients of %s while a command runs on it", node, service)
			}
		}
	}
	m := c.look.Maintenance
	if m.Active && c.ended[m.ID] && !c.h.OldSchema {
		c.breaks(RuleConsent, "ended-maintenance-returns", "a maintenance that had ended is active again")
	}
	c.ended[m.ID] = c.ended[m.ID] || !m.Active
}

// approved judges the starts of a new set.
func (c *checker) approved(set Fact) {
	defer func() {
		c.granted = slices.DeleteFunc(c.granted, func(s Start) bool { return s.Node == set.Node && set.Wants[s.Service] == Serving })
	}()
	if c.said == nil || !c.look.NeedsApproval && len(c.said.Waiting) == 0 || !c.done.After(c.approvedAt) {
		return
	}
	for _, service := range sortedKeys(set.Wants) {
		if set.Wants[service] != Serving || c.wants[set.Node][service] != Nothing || set.Observes {
			continue
		}
		c.tally[RuleConsent]++
		if cause := c.unapproved(Start{set.Node, service}); cause != "" {
			c.breaks(RuleConsent, "start-without-approval/"+cause, "%s starts on %s, and nobody has approved that", service, set.Node)
		}
	}
}

// unapproved returns the cause of a start that needs an approval and has none, or "".
func (c *checker) unapproved(s Start) string {
	waited := c.waitsForApproval(s)
	switch {
	case waited && c.replacesOrReturns(s), waited && !c.look.NeedsApproval && c.faultsMatter():
		return "" // the start now has another cause
	case waited && len(c.ordered) > 0 && c.h.OldSchema:
		return "" // an order cannot name its nodes yet
	case waited && len(c.ordered) > 0:
		return "order-for-another-node"
	case waited:
		return "it-waited"
	case c.look.NeedsApproval && len(c.ordered) == 0 && c.now.Sub(c.approvedAt) > c.h.CheckWithin && !slices.Contains(c.granted, s):
		return "no-order"
	}
	return ""
}

// waitsForApproval reports whether a start is in a pending plan, and is not approved. An approved
// plan that gains moves is pending again, but only the new moves wait.
func (c *checker) waitsForApproval(s Start) bool {
	approved := slices.Contains(c.newest, s) && slices.Contains(c.granted, s)
	return slices.Contains(c.said.Waiting, s) && !approved
}

// faultsMatter reports whether a fault lasts, or has ended so recently that the last status may not know it.
func (c *checker) faultsMatter() bool {
	return c.look.Faults || c.said.Asked.Before(c.noticed.Add(arrives/2))
}

// replacesOrReturns reports whether a drain or an undrain may need a start: its node was drained,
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

// oneOutage judges a maintenance of hosts with local disks: it takes one at a time.
func (c *checker) oneOutage() {
	if away := c.look.Maintenance.Away; c.h.LocalDisks && len(away) > 1 {
		c.breaks(RuleConsent, "two-outages", "a maintenance has %v at once, and their users have no other node", away)
	}
}
