package judge

import (
	"slices"
	"time"
)

// accepted reports whether the operator has accepted an outage for a client's store. For a service
// without a store, that must hold for every node that the client had.
func (c *checker) accepted(a Attempt) bool {
	if floor, placed := c.topology.Floors[Part{Service: a.Service}]; placed && floor == 0 && len(c.h.Stores) == 1 {
		return true
	}
	if len(a.Targets) == 1 && c.drainMayArrive(a.Targets[0], a.Service) {
		return true
	}
	if a.Store != "" {
		return c.outage(a.Service, []string{a.Store})
	}
	return len(a.Targets) > 0 && !slices.ContainsFunc(a.Targets, func(node string) bool { return !c.mayBeAway(node, a.Service) })
}

// drainMayArrive reports whether a drain with an accepted outage has begun since the last
// observation. A path may show it even if the operator has cancelled it.
func (c *checker) drainMayArrive(node, service string) bool {
	return slices.ContainsFunc(c.sets[node], func(set Fact) bool {
		return set.Outage && set.Wants[service] == Draining && c.now.Sub(set.At) <= time.Second
	})
}

// outage reports whether the operator has accepted an outage for one of the stores.
func (c *checker) outage(service string, stores []string) bool {
	return c.anyHost(Client{}, func(node string, h Host) bool { return slices.Contains(stores, h.Store) && c.mayBeAway(node, service) })
}

// mayBeAway reports whether the operator has accepted an outage for the users of a node. That lasts
// while its agent holds such a drain and is not heard, so that it has no cancellation. The leader must
// not take another node of the store meanwhile.
func (c *checker) mayBeAway(node, service string) bool {
	h, held := c.look.Hosts[node], c.held[node]
	if h.Outage || h.Heard || len(held) == 0 {
		return h.Outage
	}
	return slices.ContainsFunc(c.sets[node], func(set Fact) bool {
		return set.Version == held[len(held)-1].Version && set.Outage && !c.takenSince(set, service)
	})
}

// takenSince reports whether a later set has taken a service from another node of the same store.
func (c *checker) takenSince(set Fact, service string) bool {
	store := c.instance(set.Node, service).store // empty for SMTP
	for i, s := range c.instances {
		if i.Node != set.Node && i.Service == service && s.store == store && s.takenAt.After(set.At) {
			return true
		}
	}
	return false
}
