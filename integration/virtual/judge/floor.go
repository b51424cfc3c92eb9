package judge

import (
	"cmp"
	"slices"
	"time"
)

// No action of Roster takes the nodes that really work below a floor, also one of a zone or region,
// or leaves a store without a node.

// settles is how long floors must be reached, according to the observations, until the
// cluster must have noticed it.
const settles = 5 * time.Second

type floorState struct {
	instances map[Start]*serviceState
	wants     map[string]map[string]Want // by node, from its newest set
	// inForce has the floors that were reached.
	inForce map[Part]int
	// taken is when each service was last taken from a node.
	taken map[string]time.Time
	// added is when a topology last added each service. A set of that moment may be for the topology before.
	added map[string]time.Time
	// removed is when the last port closes of a service that the operator has taken out of the topology.
	removed map[string]time.Time
}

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

func (c *checker) applied(f Fact) {
	for part, floor := range c.inForce {
		c.inForce[part] = min(floor, f.Topology.Floors[part])
	}
	for part := range f.Topology.Floors {
		if c.unplaced(part.Service) {
			c.added[part.Service] = f.At
		}
	}
	c.topology, c.changedAt = f.Topology, later(c.changedAt, f.At)
	c.changes = append(c.changes, f.At)
}

// unplaced reports whether there is a topology, and it lacks a service.
func (c *checker) unplaced(service string) bool {
	return c.topology.Floors != nil && !c.topology.places(service)
}

func (c *checker) instanceChanged(f Fact) {
	s, known := c.instance(f.Node, f.Service), f.At.Add(f.Unnoticed+2*c.h.Heartbeat)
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
			if f.Wants[service] == Serving || !s.counts(c.now) {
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

// noteDrains notes the services that a set takes from a node that works. If its check has flapped,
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

// take judges an action that takes a service from the nodes of some facts.
func (c *checker) take(service string, from []Fact, cause string) {
	c.taken[service] = c.now
	var taken, left []Start
	for i, s := range c.instances {
		if i.Service != service || !s.counts(c.now) {
			continue
		}
		if !slices.ContainsFunc(from, func(f Fact) bool { return f.Node == i.Node }) {
			left = append(left, i)
		} else if s.answers { // an action that stops a failed instance takes nothing away
			taken = append(taken, i)
		}
	}
	slices.SortFunc(taken, func(a, b Start) int { return cmp.Compare(a.Node, b.Node) })
	accepted := slices.ContainsFunc(from, func(f Fact) bool { return f.Outage })
	for _, one := range taken {
		c.tally.Cases[RuleFloor]++
		if c.keepsFloors(one, left, cause) {
			c.keepsStore(one, left, cause, accepted)
		}
	}
}

func (c *checker) covers(p Part, s Start) bool {
	return p.Service == s.Service && p.has(c.look.Hosts[s.Node])
}

// remaining counts the instances for which a condition holds: those that work, and those that the
// members may still take for working.
func (c *checker) remaining(left []Start, holds func(Start) bool) (working, believed int) {
	for _, s := range left {
		if !holds(s) {
			continue
		}
		believed++
		if c.instances[s].answers {
			working++
		}
	}
	return working, believed
}

func (c *checker) keepsFloors(taken Start, left []Start, cause string) bool {
	for _, part := range sortedParts(c.topology.Floors) {
		working, believed := c.remaining(left, func(s Start) bool { return c.covers(part, s) })
		if !c.covers(part, taken) || working >= c.topology.Floors[part] {
			continue
		}
		if c.excused(
			c.given(NewFloor, working >= c.inForce[part]),
			c.given(Notice, believed >= c.inForce[part] || !c.instances[taken].certain(c.now)),
			c.given(LeftPlace, part.Per && believed == 0),
		) {
			continue
		}
		if part.isPlace() {
			cause = "of-a-place/" + cause
		}
		c.breaks(RuleFloor, "broken/"+cause, "%s loses %s; %d nodes are left, and its floor is %d", part, taken.Node, working, c.inForce[part])
		return false
	}
	return true
}

func (c *checker) keepsStore(taken Start, left []Start, cause string, accepted bool) {
	store := c.instances[taken].store
	working, believed := c.remaining(left, func(s Start) bool { return c.instances[s].store == store })
	if working > 0 || !slices.Contains(c.h.Stores, store) {
		return
	}
	givenUp := c.topology.Floors[Part{Service: taken.Service}] == 0 && len(left) == 0
	removed := !c.topology.places(taken.Service) || c.added[taken.Service].Equal(c.now)
	if !c.excused(
		c.given(AcceptedOutage, accepted || givenUp || removed || c.outage(taken.Service, []string{store})),
		c.given(Notice, believed > 0 || !c.instances[taken].certain(c.now)),
	) {
		c.breaks(RuleFloor, "last-of-store/"+cause, "%s is taken from %s; store %s has no other node", taken.Service, taken.Node, store)
	}
}

// floors records when a floor is reached, and when a service has left the place of one with `per`.
func (c *checker) floors() {
	type reached struct {
		Part
		floor int
	}
	for part, floor := range c.topology.Floors {
		if c.look.readyIn(part) >= floor && c.lasted(reached{part, floor}) >= settles {
			c.inForce[part] = floor
		}
		if part.Per && c.look.readyIn(part) == 0 {
			delete(c.inForce, part)
		}
	}
}
