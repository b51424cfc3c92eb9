package judge

import (
	"cmp"
	"time"
)

// This file follows each service on each node, and passes its changes to the rules.

// serviceState is the known state of one service on one node.
type serviceState struct {
	store   string
	answers bool
	// known is when the cluster must know whether it answers.
	known time.Time
	// stopping is true if a command stops the instance. Then it no longer counts,
	// whatever it does.
	stopping bool
	// takenAt is when a set last took it while it counted.
	takenAt time.Time
	// resumedAt is when a set last cancelled its drain.
	resumedAt time.Time
	// drainBegan is when its last drain began, and sessionsUntil when the drain_timeout of that ends.
	drainBegan, sessionsUntil time.Time
}

// counts reports whether the cluster may take the instance for ready.
func (s *serviceState) counts(now time.Time) bool {
	return !s.stopping && (s.answers || !now.After(s.known))
}

// certain reports whether the instance answers, and the cluster must know that.
func (s *serviceState) certain(now time.Time) bool { return s.answers && !now.Before(s.known) }

func (c *checker) instance(node, service string) *serviceState {
	i := Start{node, service}
	if c.instances[i] == nil {
		c.instances[i] = &serviceState{}
	}
	return c.instances[i]
}

func (c *checker) instanceChanged(f Fact) {
	s, known := c.instance(f.Node, f.Service), f.At.Add(f.Unnoticed+Excuses[Heartbeats].Limit)
	switch {
	case f.Kind == Answers:
		s.store, s.answers, s.known = f.Store, true, f.At.Add(f.Unnoticed)
	case !s.answers:
	case f.Kind == Fails:
		s.answers, s.known = false, known
		c.disturbed(f)
	case c.taken[f.Service].Before(s.resumedAt) && c.excused(ground{InFlight, s.resumedAt}):
		// The agent may not have the cancellation yet. Its drain was judged, and no set has relied on its end.
		s.answers, s.known = false, time.Time{}
	default:
		c.agentKeepsFreeze(Start{f.Node, f.Service})
		c.take(f.Service, []Fact{f}, "agent")
		s.answers, s.known = false, time.Time{}
	}
}

// committed judges all sets that were committed at the same moment.
func (c *checker) committed(sets []Fact) {
	taken := map[string][]Fact{}
	for _, f := range sets { // a drain that is cancelled at this moment no longer counts
		for service, want := range f.Wants {
			if s := c.instance(f.Node, service); want == Serving && s.stopping {
				s.stopping, s.resumedAt = false, c.now
			}
		}
	}
	for _, f := range sets {
		c.noteDrains(f)
		for service := range c.wants[f.Node] {
			s := c.instance(f.Node, service)
			hadIt := s.counts(c.now) || c.doubted(Start{f.Node, service})
			if f.Wants[service] == Serving || !hadIt {
				continue
			}
			taken[service], s.takenAt = append(taken[service], f), c.now
			if f.SafeMode && s.certain(c.now) {
				c.breaks(RuleSafeMode, "takes-away", "%s is taken from %s in safe mode", service, f.Node)
			}
		}
	}
	for _, service := range sortedKeys(taken) {
		c.take(service, taken[service], cmp.Or(string(taken[service][0].Drain), "move"))
	}
	for _, f := range sets {
		c.consent(f)
		c.countMoves(f)
		c.countStandIns(f)
		c.standInsReachTheirStore(f)
		for service := range c.wants[f.Node] {
			c.instance(f.Node, service).stopping = true
		}
		for service, want := range f.Wants {
			c.instance(f.Node, service).stopping = want != Serving
		}
		c.wants[f.Node] = f.Wants
		c.sets[f.Node] = append(c.sets[f.Node], f)
		c.loops(f)
	}
}

// noteDrains notes the services that a set takes from a node that works. If its check is wrong,
// that node counts for no floor, but may have clients.
func (c *checker) noteDrains(set Fact) {
	for service, was := range c.wants[set.Node] {
		if set.Wants[service] == Serving || c.look.Hosts[set.Node].Services[service].State != Works {
			continue
		}
		if was == Serving {
			c.taken[service] = c.now
			s := c.instance(set.Node, service)
			s.drainBegan, s.sessionsUntil = c.now, c.now.Add(c.topology.DrainDelay+c.topology.DrainTimeouts[service])
		}
		// drain_delay counts from the set that follows the secondaries' confirmation.
		if c.unplaced(service) || c.added[service].Equal(c.now) {
			c.removed[service] = c.now.Add(c.topology.DrainDelay)
		}
	}
}

// doubted reports whether an instance works although its check fails.
func (c *checker) doubted(i Start) bool {
	s, seen := c.instance(i.Node, i.Service), c.look.Hosts[i.Node].Services[i.Service]
	return !s.answers && !s.stopping && seen.State == Works && seen.WrongCheck
}
