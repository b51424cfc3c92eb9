package judge

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"
)

// The rules, in the words of a verdict.
const (
	RuleFloor    = "no command takes what answers below its floor"
	RuleRepair   = "what is under its floor is repaired"
	RuleSafeMode = "in safe mode nothing is taken away"
	RuleBackward = "no agent goes back to an older set"
	RuleOlder    = "no agent acts on an older set"
)

// settles is how long floors must be reached, according to the observations, until the
// cluster must have noticed it.
const settles = 5 * time.Second

// slack is how much longer than down_after a repair may take to begin.
const slack = 2 * time.Second

// Tally counts the cases that were judged. A history without cases breaks no rule and
// proves nothing.
type Tally struct {
	// Taken counts the instances that commands stopped. Close counts those of them that
	// left exactly the floor.
	Taken, Close int
	// Under counts how often a service was below its floor while nothing prevented its
	// repair. Watched counts how often that lasted as long as a repair may take.
	Under, Watched int
	// Acts counts the actions of agents.
	Acts int
}

// Add adds the counts of another history.
func (t *Tally) Add(o Tally) {
	t.Taken, t.Close, t.Under, t.Watched, t.Acts = t.Taken+o.Taken, t.Close+o.Close, t.Under+o.Under, t.Watched+o.Watched, t.Acts+o.Acts
}

// Verdict returns the rules that a history breaks.
func Verdict(h History) ([]Violation, Tally) {
	facts := slices.Clone(h.Facts)
	slices.SortStableFunc(facts, func(a, b Fact) int {
		return cmp.Or(a.At.Compare(b.At), cmp.Compare(a.Kind, b.Kind))
	})
	c := &checker{
		h: h, instances: map[instance]*serviceState{}, wants: map[string]map[string]Want{}, sets: map[string][]Fact{}, held: map[string][]Fact{},
		inForce: map[string]int{}, desired: map[string]int{}, reached: map[string]time.Time{}, under: map[string]time.Time{}, watched: map[string]bool{},
	}
	for len(facts) > 0 {
		n := 1
		for n < len(facts) && facts[0].Kind == Set && facts[n].Kind == Set && facts[n].At.Equal(facts[0].At) {
			n++
		}
		if facts[0].Kind == Set {
			c.committed(facts[:n])
		} else {
			c.applyFact(facts[0])
		}
		facts = facts[n:]
	}
	return c.broken, c.tally
}

type instance struct{ node, service string }

// serviceState is the known state of one service on one node.
type serviceState struct {
	answers bool
	failed  time.Time
	// stopping is true if a command stops the instance. Then it no longer counts,
	// whatever it does.
	stopping bool
}

type checker struct {
	h         History
	broken    []Violation
	tally     Tally
	instances map[instance]*serviceState
	wants     map[string]map[string]Want // by node, from its newest set
	sets      map[string][]Fact          // by node
	held      map[string][]Fact          // by node, oldest version first

	inForce, desired map[string]int
	// reached is since when the desired floor has been reached without interruption.
	reached map[string]time.Time

	disturbed time.Time
	under     map[string]time.Time
	watched   map[string]bool
}

func (c *checker) breaks(at time.Time, rule, format string, args ...any) {
	c.broken = append(c.broken, Violation{At: at, Rule: rule, Text: fmt.Sprintf(format, args...)})
}

func (c *checker) serviceState(f Fact) *serviceState {
	i := instance{f.Node, f.Service}
	if c.instances[i] == nil {
		c.instances[i] = &serviceState{}
	}
	return c.instances[i]
}

func (c *checker) applyFact(f Fact) {
	switch f.Kind {
	case Sent:
		for s, floor := range c.inForce {
			c.inForce[s] = min(floor, f.Floors[s])
		}
		c.reached = map[string]time.Time{}
	case Acked:
		c.desired, c.reached = f.Floors, map[string]time.Time{}
	case Disturbed:
		c.disturbed = f.At
	case Answers:
		l := c.serviceState(f)
		l.answers, l.failed = true, time.Time{}
	case Fails:
		if l := c.serviceState(f); l.answers {
			l.answers, l.failed = false, f.At
		}
	case Acts:
		c.acts(f)
	case Held:
		c.holds(f)
	case Stops:
		c.stops(f)
	case Looked:
		c.floors(f)
		c.repair(f)
	}
}

// counted returns how many instances of a service count.
func (c *checker) counted(service string, at time.Time) (n int) {
	for i, l := range c.instances {
		if i.service == service && c.counts(l, at) {
			n++
		}
	}
	return n
}

func (c *checker) counts(l *serviceState, at time.Time) bool {
	return !l.stopping && (l.answers || !l.failed.IsZero() && at.Sub(l.failed) <= 2*c.h.Heartbeat)
}

// committed judges all sets that were committed at the same moment.
func (c *checker) committed(sets []Fact) {
	at := sets[0].At
	before, taken := map[string]int{}, map[string][]string{}
	really := map[string]bool{} // the commands stop an instance that answers
	for _, f := range sets {
		for service := range c.wants[f.Node] {
			l := c.instances[instance{f.Node, service}]
			if f.Wants[service] == Serving || l == nil || !c.counts(l, at) {
				continue
			}
			if _, known := before[service]; !known {
				before[service] = c.counted(service, at)
			}
			taken[service] = append(taken[service], f.Node)
			really[service] = really[service] || l.answers
			if f.SafeMode && l.answers {
				c.breaks(at, RuleSafeMode, "%s is taken from %s", service, f.Node)
			}
		}
	}
	for service, nodes := range taken {
		slices.Sort(nodes)
		nodes = slices.Compact(nodes)
		floor := c.inForce[service]
		if c.tally.Taken += len(nodes); floor > 0 && before[service]-len(nodes) == floor {
			c.tally.Close++
		}
		// A command that stops a failed instance takes nothing away.
		if left := before[service] - len(nodes); really[service] && left < min(floor, before[service]) {
			c.breaks(at, RuleFloor, "commands take %s from %d to %d, its floor in force is %d (on %v)", service, before[service], left, floor, nodes)
		}
	}
	for _, f := range sets {
		services := map[string]bool{}
		for s := range c.wants[f.Node] {
			services[s] = true
		}
		for s := range f.Wants {
			services[s] = true
		}
		for s := range services {
			c.serviceState(Fact{Node: f.Node, Service: s}).stopping = f.Wants[s] != Serving
		}
		c.wants[f.Node] = f.Wants
		c.sets[f.Node] = append(c.sets[f.Node], f)
	}
}

// stops judges an agent that stopped a service although its set wants it to serve.
func (c *checker) stops(f Fact) {
	l := c.serviceState(f)
	if !l.answers {
		return
	}
	if counts := c.counts(l, f.At); counts {
		before := c.counted(f.Service, f.At)
		if before-1 < min(c.inForce[f.Service], before) {
			c.breaks(f.At, RuleFloor, "%s stops on %s, where its set wants it: from %d to %d, its floor in force is %d",
				f.Service, f.Node, before, before-1, c.inForce[f.Service])
		}
	}
	l.answers, l.failed = false, time.Time{}
}

func (c *checker) holds(f Fact) {
	held := c.held[f.Node]
	if len(held) > 0 && f.Version.before(held[len(held)-1].Version) {
		c.breaks(f.At, RuleBackward, "%s held %v and holds %v", f.Node, held[len(held)-1].Version, f.Version)
		return
	}
	c.held[f.Node] = append(held, f)
}

// acts judges an action of an agent. It must be asked for by the set that the agent had
// before this moment, or by a newer one.
func (c *checker) acts(f Fact) {
	c.tally.Acts++
	var least Version
	for _, h := range c.held[f.Node] {
		if h.At.Before(f.At) {
			least = h.Version
		}
	}
	for _, s := range c.sets[f.Node] {
		// An agent drains a service before it stops it, even if its set does not ask
		// for a drain.
		asked := s.Wants[f.Service] == f.Verb.asks() || f.Verb == Drain && s.Wants[f.Service] != Serving
		if !s.Version.before(least) && asked {
			return
		}
	}
	c.breaks(f.At, RuleOlder, "%s does %s %s; no set from %v on asks for it", f.Node, f.Verb, f.Service, least)
}

// floors records when a desired floor is reached.
func (c *checker) floors(f Fact) {
	for _, s := range slices.Sorted(maps.Keys(c.desired)) {
		if c.inForce[s] >= c.desired[s] {
			continue
		}
		if !f.Look.Leader || f.Look.Sure[s] < c.desired[s] {
			delete(c.reached, s)
			continue
		}
		since, on := c.reached[s]
		switch {
		case !on:
			c.reached[s] = f.At
		case f.At.Sub(since) >= settles:
			c.inForce[s] = c.desired[s]
		}
	}
}

// repair judges whether the repair of a service below its floor has begun in time.
func (c *checker) repair(f Fact) {
	for _, s := range slices.Sorted(maps.Keys(c.inForce)) {
		answering := 0
		for i, l := range c.instances {
			if i.service == s && l.answers {
				answering++
			}
		}
		if answering >= c.inForce[s] || !f.Look.Leader || !f.Look.RepairAllowed {
			delete(c.under, s)
			continue
		}
		since, on := c.under[s]
		if !on || since.Before(c.disturbed) {
			since = f.At
			c.under[s] = since
			c.tally.Under++
			c.watched[s] = false
		}
		if f.At.Sub(since) > c.h.DownAfter+slack && !c.watched[s] {
			c.watched[s] = true
			c.tally.Watched++
		}
		if f.At.Sub(since) <= c.h.DownAfter+slack || f.Look.Starting[s] || f.Look.Failed[s] != "" || len(f.Look.Eligible[s]) == 0 {
			continue
		}
		c.breaks(f.At, RuleRepair, "%s: %d answer, its floor in force is %d, for %s, and no start is in flight; %v could take it",
			s, answering, c.inForce[s], f.At.Sub(since), f.Look.Eligible[s])
		c.under[s] = f.At // do not report it again at every observation
	}
}
