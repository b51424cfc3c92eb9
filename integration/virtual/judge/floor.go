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

// take judges an action that takes a service from the nodes of some facts.
func (c *checker) take(service string, from []Fact, cause string) {
	c.taken[service] = c.now
	var taken, left []Start
	for i, s := range c.instances {
		if i.Service != service || s.stopping {
			continue
		}
		named := slices.ContainsFunc(from, func(f Fact) bool { return f.Node == i.Node })
		works := s.answers || c.doubted(i) // an action that stops a failed instance takes nothing away
		if named && works {
			taken = append(taken, i)
		}
		if !named && s.counts(c.now) {
			left = append(left, i)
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
			c.given(WrongCheck, c.doubted(taken)),
			c.given(Heartbeats, believed >= c.inForce[part] || !c.instances[taken].certain(c.now)),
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
		c.given(WrongCheck, c.doubted(taken)),
		c.given(Heartbeats, believed > 0 || !c.instances[taken].certain(c.now)),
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
