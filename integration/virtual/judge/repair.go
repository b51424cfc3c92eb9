package judge

import (
	"fmt"
	"slices"
)

// A broken floor has a repair in flight or a stated reason. No healthy node stays closed below a floor.

func (c *checker) repair() {
	for _, part := range sortedParts(c.inForce) {
		answering := 0
		for i, s := range c.instances {
			if c.covers(part, i) && s.answers {
				answering++
			}
		}
		if answering < c.inForce[part] {
			c.belowFloor(part, fmt.Sprintf("%s has %d nodes, and the floor %d", part, answering, c.inForce[part]))
		}
	}
}

func (c *checker) belowFloor(part Part, text string) {
	c.tally.Cases[RuleRepair]++
	assigned := c.look.peers(Client{Service: part.Service})
	c.mustShow(failure{part, "broken-floor", text, part.Service, assigned})
	waits := c.repairWaits(part, assigned)
	for _, node := range sortedKeys(c.look.Hosts) {
		h := c.look.Hosts[node]
		wouldHarm := h.Services[part.Service].MayNotSend || h.Services[part.Service].RisksMailboxes
		if !part.has(h) || h.Faulty || !h.Heard || wouldHarm || !c.lostInStore(h, part.Service) {
			continue
		}
		if cause := unused(h, part.Service); cause != "" && !c.excused(slices.Concat(c.keptFrom(node, part), waits)...) {
			c.breaks(RuleRepair, cause, "%s; %s is healthy, and does not serve", text, node)
		}
	}
}

// unused names the way in which a healthy host does not serve. It is empty if it serves or starts.
func unused(h Host, service string) string {
	i := h.Services[service]
	switch {
	case i.State == Refused:
		return "healthy-node-closed/gate"
	case i.State != Closed || i.Wants == Serving:
		return ""
	case h.Drain == ByMaintenance:
		return "healthy-node-closed/maintenance"
	case i.Wants == Draining:
		return "healthy-node-closed/move"
	}
	return "no-start"
}

// repairWaits returns the grounds for which no further node needs to start yet.
func (c *checker) repairWaits(part Part, assigned []string) []ground {
	grounds := []ground{
		c.while(OperatorHolds, part, c.topology.Repair != Auto),
		c.recentFault(assigned...),
		{Notice, c.orderedAt},
		c.members(),
		c.starts(Client{Service: part.Service}),
	}
	for _, node := range assigned {
		h := c.look.Hosts[node]
		i := h.Services[part.Service]
		grounds = append(grounds,
			ground{MuteStart, i.Starts}.only(i.StartsMute || i.Hangs),
			ground{MayRecover, i.CheckFails},
			c.while(NoResult, part, h.LosesChecks),
			c.mayBeFrozen(Start{node, part.Service}),
		)
	}
	return grounds
}

// keptFrom returns the grounds for which one node cannot help a floor.
func (c *checker) keptFrom(node string, part Part) []ground {
	type idle struct {
		node string
		Part
	}
	key, h := idle{node, part}, c.look.Hosts[node]
	i := h.Services[part.Service]
	spare := unused(h, part.Service) == "no-start"
	return []ground{
		c.while(OperatorHolds, key, h.Drain == ByOperator || h.Granted || h.Observes || spare && (h.Cordoned || h.Reserved)),
		c.mayBeFrozen(Start{node, part.Service}),
		{Notice, c.since(key)},
		c.while(OpenMailbox, key, spare && i.AwaitsUsers),
		c.while(SafeModeMax, key, c.holdsNow(c.withinSafeModeMax()) && !spare),
		c.wrongClock.only(c.restored),
	}
}

// lostInStore reports whether a host has the mailboxes of a node that fails. With one store, that is
// always so: a floor may also be broken because a node was removed.
func (c *checker) lostInStore(h Host, service string) bool {
	lost := func(node string, peer Host) bool {
		return peer.Services[service].Wants == Serving && !c.instance(node, service).answers
	}
	return len(c.h.Stores) == 1 || c.anyHost(Client{Store: h.Services[service].Store}, lost)
}
