package judge

import (
	"fmt"
	"slices"
)

// Some faults show only from outside. While a verifier or a balancer reports, status names them and
// planned work does not spread them. Neither raises an alarm without a fault.

func (c *checker) outside() {
	blind := c.while(Rounds, "verifier", !c.look.Verified || !c.look.Leader || c.look.Epoch != c.before.Epoch)
	for _, a := range c.look.Attempts {
		if a.Path != List {
			continue
		}
		for _, node := range a.Targets {
			c.unseenFault(a, node, blind)
		}
	}
	c.spreadsUnseenFault()

	faults := c.while(Rounds, "faults", c.look.Faults || !c.quiet(sortedKeys(c.look.Hosts)...))
	if c.said != nil && c.said.FailsFromOutside && !c.excused(faults, blind) {
		c.breaks(RuleStatus, "false-alarm", "nothing has failed, and status says: %s", c.said.Text)
	}
}

func (c *checker) unseenFault(a Attempt, node string, blind ground) {
	type unseen clientOn
	key, h := unseen{a.Client, node}, c.look.Hosts[node]
	if !h.FailsUnseen && !h.BansBalancer {
		return
	}
	f := failure{key: key, cause: "unseen", text: fmt.Sprintf("%s fails on %s, which passes its checks", a.Client, node)}
	c.mustShow(f, ground{Rounds, later(c.since(key), c.faultAt[node])}, blind, c.wrongClock)
}

// spreadsUnseenFault judges the grants since the last observation.
func (c *checker) spreadsUnseenFault() {
	m := c.look.Maintenance
	harms := func(node string) bool {
		h := c.look.Hosts[node]
		serves := h.anyService(func(i Instance) bool { return i.Wants == Serving && i.State == Works })
		return h.BrokenByWork && serves && h.Drain == "" && !h.Cordoned
	}
	for _, node := range m.Away {
		isNew := !slices.Contains(c.before.Maintenance.Away, node)
		if isNew && c.look.Verified && slices.ContainsFunc(m.Done, harms) {
			c.breaks(RuleProgress, "work-after-a-failure/unseen", "work on %s is granted, although it has broken one of %v", node, m.Done)
		}
	}
}
