package judge

import "time"

// A fault that returns gets no new time to notice. Its first returns show that it is no single event.

const (
	// knownAfter is the number of failures after which everybody knows that a node keeps failing.
	knownAfter = 4
	// returnsWithin is the longest time between two failures of one fault.
	returnsWithin = 40 * time.Second
)

// relapse has the latest failures of a service on a node.
type relapse struct {
	// count is the number of its failures in a row while all peers were fit. ever counts all of them.
	count, ever int
	// failedAt is when it was last seen failing, and fails is true if that was at the last observation.
	failedAt time.Time
	fails    bool
}

// noteRelapses counts the failures that an agent can see. Those that a peer has at the same time do not count.
func (c *checker) noteRelapses() {
	for node, h := range c.look.Hosts {
		for service, i := range h.Services {
			key := Start{node, service}
			r := c.relapses[key]
			if c.now.Sub(r.failedAt) > returnsWithin || !h.Heard || h.LosesChecks || i.Wants != Serving || !c.peersAreFit(node, service) {
				r.count = 0
			}
			fails := !i.Fit || i.WrongCheck || i.Wants == Serving && (i.State == Dead || i.State == Silent)
			if fails && !r.fails {
				r.count, r.ever = r.count+1, r.ever+1
			}
			if r.fails = fails; r.fails {
				r.failedAt = c.now
			}
			c.relapses[key] = r
		}
	}
}

func (c *checker) peersAreFit(node, service string) bool {
	for _, peer := range c.look.peers(Client{Service: service, Store: c.look.Hosts[node].Services[service].Store}) {
		h := c.look.Hosts[peer]
		if i := h.Services[service]; peer != node && (!i.Fit || i.WrongCheck || !h.Heard) {
			return false
		}
	}
	return true
}

// hasReturned reports whether clients fail at a node that is known to keep failing, although its peers meet the
// floor without it.
func (c *checker) hasReturned(h harmed) bool {
	isKnown := c.relapses[Start{h.node, h.Service}].count > knownAfter
	floor := max(1, c.topology.Floors[Part{Service: h.Service}])
	return isKnown && h.kind != overloaded && !c.look.LastSchema && c.look.count(h.Client).ready >= floor
}
