package judge

import (
	"slices"
	"time"
)

// A changed node serves for the whole bake that the operator has ordered, before the work goes on.

type bakeState struct {
	// servesFrom has when each service first answered since it was last assigned.
	servesFrom map[Start]time.Time
	// workedOn has when work was last granted on each node.
	workedOn map[string]time.Time
	// servedBefore has the nodes that served when the current maintenance began.
	servedBefore map[string]bool
}

func (c *checker) bakes() {
	if c.look.Maintenance.ID != c.before.Maintenance.ID {
		c.noteWhoServes()
	}
	for node, h := range c.look.Hosts {
		if h.Work || slices.Contains(c.look.Maintenance.Away, node) {
			c.workedOn[node] = c.now
		}
		for service, i := range h.Services {
			key := Start{node, service}
			if i.Wants != Serving {
				delete(c.servesFrom, key)
			} else if c.servesFrom[key].IsZero() && (i.State == Works || i.sick()) {
				c.servesFrom[key] = c.now
			}
		}
	}
	if c.restored { // a snapshot may be from the middle of a bake
		return
	}
	c.bakeOfMaintenance()
	c.bakeOfCanary()
}

func (c *checker) noteWhoServes() {
	c.servedBefore = map[string]bool{}
	for node, h := range c.before.Hosts {
		sets := c.sets[node]
		standsIn := len(sets) > 0 && len(sets[len(sets)-1].StandIns) > 0
		c.servedBefore[node] = !standsIn && h.anyService(func(i Instance) bool { return i.Wants == Serving && i.State == Works })
	}
}

// bakeOfMaintenance judges the nodes that count as done since the last observation.
func (c *checker) bakeOfMaintenance() {
	is, was := c.look.Maintenance, c.before.Maintenance
	for _, node := range is.Done {
		if is.ID != was.ID || !slices.Contains(slices.Concat(was.Away, was.Back), node) {
			continue
		}
		if c.look.Hosts[node].Removed {
			continue // the operator has taken it out of the cluster, so it is never to serve again
		}
		served := c.firstToServe(c.workedOn[node], func(s Start) bool { return s.Node == node })
		mustReturn := c.servedBefore[node] && !c.look.Hosts[node].InPlace
		if served.IsZero() && mustReturn && !c.excused(c.given(FaultyHost, !c.calmWork)) {
			c.breaks(RuleWork, "never-served-again", "%s served before the maintenance, and is done without having served again", node)
		}
		c.mustHaveBaked("maintenance", node, later(c.workedOn[node], served), c.look.Hosts[node].Bake)
	}
}

// bakeOfCanary judges a canary that has ended since the last observation, unless another topology has ended it.
func (c *checker) bakeOfCanary() {
	if !c.before.Canary || c.look.Canary || len(c.changes) == 0 {
		return
	}
	applied := c.changes[len(c.changes)-1]
	if began := c.firstToServe(applied, c.isOfRollout); !began.IsZero() && c.now.Sub(applied) > Tick {
		c.mustHaveBaked("canary", "the canary", began, c.topology.Bake)
	}
}

// isOfRollout reports whether a service was started under the last topology, and neither as a stand-in nor
// after a maintenance.
func (c *checker) isOfRollout(s Start) bool {
	sets := c.sets[s.Node]
	standsIn := len(sets) > 0 && slices.Contains(sets[len(sets)-1].StandIns, s.Service)
	return !standsIn && !c.tries[s].began.Before(c.appliedAt) && !slices.Contains(c.before.Maintenance.Back, s.Node)
}

// canaryBakesSince returns when the present bake of a canary began, or the zero time. It follows from the
// operator's file and from the services that began with it, whatever phase Roster gives the rollout.
func (c *checker) canaryBakesSince() time.Time {
	isFirstTopology := len(c.changes) < 2
	if !c.topology.Canary || isFirstTopology || c.restored {
		return time.Time{}
	}
	isCanary := func(s Start) bool { return c.isOfRollout(s) && c.tries[s].began.Sub(c.appliedAt) <= arrives }
	began := c.firstToServe(c.appliedAt, isCanary)
	if c.now.Sub(began) >= c.topology.Bake {
		return time.Time{}
	}
	return began
}

// firstToServe returns when the first of some services began to answer after a time, or the zero time.
func (c *checker) firstToServe(after time.Time, counts func(Start) bool) (first time.Time) {
	for s, from := range c.servesFrom {
		if counts(s) && from.After(after) && (first.IsZero() || from.Before(first)) {
			first = from
		}
	}
	return first
}

func (c *checker) mustHaveBaked(cause, who string, began time.Time, bake time.Duration) {
	c.tally.Cases[RuleWork]++
	if lasted := c.now.Sub(began); lasted+Tick < bake && !c.excused(c.wrongClock) {
		c.breaks(RuleWork, "short-bake/"+cause, "%s has served for %s, and the operator has ordered a bake of %s", who, lasted, bake)
	}
}
