package judge

import (
	"slices"
	"time"
)

// Safe mode begins when it should, and only then. A node is down only after a failure.

// safeModeFrom is the fewest nodes whose loss begins safe mode.
const safeModeFrom = 3

// down judges the nodes that the cluster takes for down.
func (c *checker) down() {
	type heard string
	for _, node := range sortedKeys(c.look.Hosts) {
		h := c.look.Hosts[node]
		if h.Heard && h.Down && !c.excused(ground{Silence, c.since(heard(node))}) {
			c.breaks(RuleSafeMode, "reachable-node-is-down", "%s is down, although its agent has reached the members all the time", node)
		}
	}
}

func (c *checker) safeMode() {
	troubled, lost := c.troubledNodes(), c.lostNodes()
	switch {
	case !c.look.SafeMode:
		c.safeModeIsOff(lost, troubled)
	case !c.before.SafeMode:
		c.safeModeBegins(troubled)
	case len(troubled) == 0 && !c.excused(c.members()):
		c.breaks(RuleSafeMode, "goes-on", "safe mode goes on, although no node has failed")
	}
}

// troubledNodes returns the nodes that the members may take for silent or failing.
func (c *checker) troubledNodes() (nodes []string) {
	for _, node := range sortedKeys(c.look.Hosts) {
		h := c.look.Hosts[node]
		told := h.anyService(func(i Instance) bool { return i.Told || i.WasTold })
		switchedOff := h.Drain != "" && !h.assigned()
		if h.Joined && !switchedOff && (told || !h.Heard || h.Reconnects) {
			c.troubledAt[node] = c.now
		}
		if c.now.Sub(c.troubledAt[node]) <= arrives {
			nodes = append(nodes, node)
		}
	}
	return nodes
}

// lostNodes returns the nodes with services that are certainly silent or failing, and have not been
// so for long enough to be replaced.
func (c *checker) lostNodes() (nodes []string) {
	type troubled string
	for _, node := range sortedKeys(c.look.Hosts) {
		h := c.look.Hosts[node]
		fails := h.anyService(func(i Instance) bool { return !i.CheckFails.IsZero() && !i.NeverPassed && i.sick() })
		if !h.Faulty || c.lasted(troubled(node)) >= c.topology.ReplaceAfter {
			continue
		}
		if h.assigned() && !h.Observes && !h.Removed && (h.Silent || fails) {
			nodes = append(nodes, node)
		}
	}
	return nodes
}

func (c *checker) safeModeIsOff(lost, troubled []string) {
	type needed struct{}
	if len(lost) < safeModeFrom || 100*len(lost) <= c.topology.SafeModeAbove*len(c.look.Hosts) {
		return
	}
	c.tally.Cases[RuleSafeMode]++
	// Nodes without services, and those that were lost earlier, may not count as a part of their place.
	others := func(node string, h Host) bool { return h.assigned() && !h.Observes && !slices.Contains(troubled, node) }
	if !c.excused(ground{Silence, c.since(needed{})}, c.while(LostPlace, nil, c.wholePlace(lost, others)), c.members(), c.wrongClock) {
		c.breaks(RuleSafeMode, "does-not-begin", "%v have failed together, and safe mode does not begin", lost)
	}
}

func (c *checker) safeModeBegins(troubled []string) {
	c.tally.Cases[RuleSafeMode]++
	serving := 0
	for _, h := range c.look.Hosts {
		if h.assigned() && !h.Observes && !h.Faulty {
			serving++
		}
	}
	others := func(node string, _ Host) bool { return !slices.Contains(troubled, node) }
	unsure := slices.ContainsFunc(troubled, func(node string) bool {
		return !c.look.Hosts[node].Silent || c.now.Sub(c.heardAt[node]) < 3*c.h.Heartbeat
	})
	switch {
	case len(troubled) < safeModeFrom, 100*len(troubled) <= c.topology.SafeModeAbove*serving:
		c.breaks(RuleSafeMode, "begins/too-few", "safe mode begins, although only %v have failed", troubled)
	case !unsure && serving > 0 && c.wholePlace(troubled, others):
		c.breaks(RuleSafeMode, "begins/one-place", "safe mode begins, although %v are one zone or region", troubled)
	}
}

// wholePlace reports whether some nodes are in one zone or region that has none of the others.
func (c *checker) wholePlace(nodes []string, other func(string, Host) bool) bool {
	first := c.look.Hosts[nodes[0]]
	return slices.ContainsFunc([]Part{{Region: first.Region}, {Region: first.Region, Zone: first.Zone}}, func(place Part) bool {
		outside := slices.ContainsFunc(nodes, func(node string) bool { return !place.has(c.look.Hosts[node]) })
		return !outside && !c.anyHost(Client{}, func(node string, h Host) bool { return place.has(h) && other(node, h) })
	})
}

// safeModeSince returns when safe mode began, or the zero time.
func (c *checker) safeModeSince() time.Time {
	type on struct{}
	if !c.look.SafeMode {
		return time.Time{}
	}
	return c.since(on{})
}

// silentSafeModeSince returns since when safe mode has had enough silent hosts to be caused by them alone,
// or the zero time.
func (c *checker) silentSafeModeSince() time.Time {
	silent := slices.DeleteFunc(c.lostNodes(), func(node string) bool { return !c.look.Hosts[node].Silent })
	others := func(node string, h Host) bool { return h.assigned() && !h.Observes && !slices.Contains(silent, node) }
	many := len(silent) >= safeModeFrom && 100*len(silent) > c.topology.SafeModeAbove*len(c.look.Hosts)
	switch {
	case !c.look.SafeMode:
		c.manySilent = time.Time{}
	case c.manySilent.IsZero() && many && !c.wholePlace(silent, others):
		c.manySilent = c.now
	}
	return c.manySilent
}
