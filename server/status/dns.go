package status

import (
	"slices"

	"roster/fsm"
	"roster/internal/zone"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// checkedZone has the problems of one version of the zone.
type checkedZone struct {
	version          uint64
	faults, warnings []*v1.Reason
}

// dnsProblems returns the names that lead to no assigned node, and the nodes that DNS leaves out.
// A plan shows them too, but a node can join or change its endpoints later.
func (c *Cache) dnsProblems(state *fsm.State) (faults, warnings []*v1.Reason) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.zone.version != state.ZoneVersion() {
		faults, warnings = zone.Check(c.backends.Answer(state))
		c.zone = checkedZone{state.ZoneVersion(), faults, slices.DeleteFunc(warnings, func(r *v1.Reason) bool { return r.GetCode() == reasons.DNSLoopback })}
	}
	return c.zone.faults, c.zone.warnings
}
