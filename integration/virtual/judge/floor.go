package judge

import (
	"cmp"
	"slices"
	"time"
)

// No action of Roster takes the nodes that really answer below min(floor in force, their number
// before it), or leaves a store without a node.

// settles is how long floors must be reached, according to the observations, until the
// cluster must have noticed it.
const settles = 5 * time.Second

// setArrives is how long a committed set may take to reach an agent through a follower.
const setArrives = 100 * time.Millisecond

type floorState struct {
	instances        map[Start]*serviceState
	wants            map[string]map[string]Want // by node, from its newest set
	inForce, desired map[string]int
	// taken is when each service was last taken from a node.
	taken map[string]time.Time
	// added is when a topology last added each service. A set of that moment may be for the topology before.
	added map[string]time.Time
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
	// unchecked is its last fact of that kind.
	unchecked Fact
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
	for s, floor := range c.inForce {
		c.inForce[s] = min(floor, f.Floors[s])
	}
	for s := range f.Floors {
		if c.unplaced(s) {
			c.added[s] = f.At
		}
	}
	c.desired, c.approvedAt = f.Floors, later(c.approvedAt, f.At)
}

// unplaced reports whether the topology lacks a service.
func (c *checker) unplaced(service string) bool {
	_, placed := c.desired[service]
	return !placed && c.desired != nil
}

func (c *checker) instanceChanged(f Fact) {
	s, known := c.instance(f.Node, f.Service), f.At.Add(f.Unnoticed+2*c.h.Heartbeat)
	switch {
	case f.Kind == Unchecked:
		s.unchecked = f
	case f.Kind == Answers:
		s.store, s.answers, s.known = f.Store, true, f.At.Add(f.Unnoticed)
	case !s.answers:
	case f.Kind == Fails:
		s.answers, s.known = false, known
		c.disturbed(f)
	case c.now.Sub(s.resumedAt) <= setArrives && c.taken[f.Service].Before(s.resumedAt):
		// The agent may not have the cancellation yet. Its drain was judged, and no set has relied on its end.
		s.answers, s.known = false, time.Time{}
	default:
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
		c.approved(f)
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
		}
		// drain_delay counts from the set that follows the secondaries' confirmation.
		if c.unplaced(service) || c.added[service].Equal(c.now) {
			c.removed[service] = c.now
		}
	}
}

// take judges an action that takes a service from the nodes of some facts.
func (c *checker) take(service string, from []Fact, cause string) {
	c.taken[service] = c.now
	var nodes, stores []string
	left, leftByStore := 0, map[string]int{}
	for i, s := range c.instances {
		taken := slices.ContainsFunc(from, func(f Fact) bool { return f.Node == i.Node })
		switch {
		case i.Service != service || !s.counts(c.now):
		case !taken:
			left++
			leftByStore[s.store]++
		case s.certain(c.now): // an action that stops a failed instance takes nothing away
			nodes, stores = append(nodes, i.Node), append(stores, s.store)
		}
	}
	if len(nodes) == 0 || c.inForce[service] == 0 {
		return
	}
	c.tally[RuleFloor]++
	slices.Sort(nodes)
	if c.anyUnchecked(service) {
		cause = "unchecked-node"
	}
	if left < c.inForce[service] {
		c.breaks(RuleFloor, "broken/"+cause, "%s is taken from %v; %d nodes are left, and its floor in force is %d", service, nodes, left, c.inForce[service])
		return
	}
	if slices.ContainsFunc(from, func(f Fact) bool { return f.Outage }) || c.outage(service, stores) {
		return
	}
	if i := slices.IndexFunc(stores, func(s string) bool { return leftByStore[s] == 0 && slices.Contains(c.h.Stores, s) }); i >= 0 {
		c.breaks(RuleFloor, "last-of-store/"+cause, "%s is taken from %v; store %s has no other node", service, nodes, stores[i])
	}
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

// uncheckedSince says what started on a node that passed a probe before its check could fail. It
// is empty if there was no such start lately.
func (c *checker) uncheckedSince(node, service string) string {
	if f := c.instance(node, service).unchecked; c.now.Before(f.At.Add(c.h.CheckWithin + arrives)) {
		return f.What
	}
	return ""
}

func (c *checker) anyUnchecked(service string) bool {
	for i, s := range c.instances {
		if i.Service == service && !s.answers && !s.stopping && c.uncheckedSince(i.Node, service) != "" {
			return true
		}
	}
	return false
}

// floors records when a desired floor is reached.
func (c *checker) floors() {
	type reached struct {
		service string
		floor   int
	}
	for s, floor := range c.desired {
		if c.look.Leader && c.look.Sure[s] >= floor && c.lasted(reached{s, floor}) >= settles {
			c.inForce[s] = floor
		}
	}
}
