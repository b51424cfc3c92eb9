package judge

import (
	"cmp"
	"slices"
)

// A client-second is one second in which all clients of one service on one store fail. A share of them
// counts as that share.

// Class says whether a failure could have been avoided.
type Class string

// Classes.
const (
	// Unavoidable means that no node could have served these clients.
	Unavoidable Class = "unavoidable"
	// InTime means that a node could have, and that the time to notice and to start has not passed yet.
	InTime Class = "in-time"
	// Late means that this time has passed, and that Roster could have acted.
	Late Class = "late"
	// OutOfReach means that it has passed, but Roster cannot know or act, or the operator forbids it.
	OutOfReach Class = "out-of-reach"
)

// Classes has all classes.
var Classes = []Class{Unavoidable, InTime, Late, OutOfReach}

// Paths has all paths.
var Paths = []Path{Gate, Agent, HAProxy, Nginx, List, DNS}

// Measure is what the clients of some histories have suffered.
type Measure struct {
	// Losses are sorted by class and cause.
	Losses []Loss `json:"losses"`
	// CutSessions counts the sessions that an agent has ended, although their users could work.
	CutSessions int `json:"cut_sessions"`
	// GivenUp counts the sessions that were ended to even them out.
	GivenUp int `json:"given_up"`
	// Moves counts the starts and the drains that the leader has ordered.
	Moves int `json:"moves"`
	// StandIns counts the stand-ins among those starts, and UnusedStandIns those that served no client.
	StandIns       int `json:"stand_ins"`
	UnusedStandIns int `json:"unused_stand_ins"`
}

// Loss has the failed client-seconds of one class and cause.
type Loss struct {
	Class Class  `json:"class"`
	Cause string `json:"cause"`
	// Seconds counts as if each path had the same number of clients, and ByPath as if one had all.
	Seconds float64          `json:"seconds"`
	ByPath  map[Path]float64 `json:"by_path"`
}

// Add adds the figures of another history.
func (m *Measure) Add(other Measure) {
	m.CutSessions += other.CutSessions
	m.GivenUp += other.GivenUp
	m.Moves += other.Moves
	m.StandIns += other.StandIns
	m.UnusedStandIns += other.UnusedStandIns
	for _, l := range other.Losses {
		m.loss(l.Class, l.Cause).add(l)
	}
}

// Sum returns the sum of the losses of some classes.
func (m *Measure) Sum(classes ...Class) Loss {
	sum := Loss{ByPath: map[Path]float64{}}
	for _, l := range m.Losses {
		if slices.Contains(classes, l.Class) {
			sum.add(l)
		}
	}
	return sum
}

func (l *Loss) add(other Loss) {
	l.Seconds += other.Seconds
	for path, seconds := range other.ByPath {
		l.ByPath[path] += seconds
	}
}

// loss returns the entry of a class and a cause. It adds one if there is none.
func (m *Measure) loss(class Class, cause string) *Loss {
	wanted := Loss{Class: class, Cause: cause, ByPath: map[Path]float64{}}
	i, found := slices.BinarySearchFunc(m.Losses, wanted, func(a, b Loss) int {
		return cmp.Or(slices.Index(Classes, a.Class)-slices.Index(Classes, b.Class), cmp.Compare(a.Cause, b.Cause))
	})
	if !found {
		m.Losses = slices.Insert(m.Losses, i, wanted)
	}
	return &m.Losses[i]
}

// measures reports whether the steps of the story have begun.
func (c *checker) measures() bool { return !c.now.Before(c.h.Began) }

// lose counts a share of clients that have failed since the last observation. Clients that resolve the
// name of a region are left out, since the name without a region stands for them.
func (c *checker) lose(client Client, class Class, cause string, share float64) {
	if !c.measures() || client.Region != "" || share < negligible {
		return
	}
	paths := 0
	for _, a := range c.look.Attempts {
		if a.Service == client.Service && a.Store == client.Store && a.Region == "" {
			paths++
		}
	}
	seconds := share * Tick.Seconds()
	c.tally.Measure.loss(class, cause).add(Loss{Seconds: seconds / float64(paths), ByPath: map[Path]float64{client.Path: seconds}})
}

// countMoves counts the starts and the drains of a new set.
func (c *checker) countMoves(set Fact) {
	if !c.measures() {
		return
	}
	for service := range c.look.Hosts[set.Node].Services {
		if (c.wants[set.Node][service] == Serving) != (set.Wants[service] == Serving) {
			c.tally.Measure.Moves++
		}
	}
}

// countStandIns counts the stand-ins that a set starts. Each counts as unused until it gets a client. Tasks have
// no clients, so they are left out.
func (c *checker) countStandIns(set Fact) {
	for _, service := range set.StandIns {
		hasClients := slices.ContainsFunc(c.look.Attempts, func(a Attempt) bool { return a.Service == service })
		if c.measures() && hasClients && c.wants[set.Node][service] == Nothing {
			c.tally.Measure.StandIns++
			c.tally.Measure.UnusedStandIns++
			c.unusedStandIns[Start{set.Node, service}] = true
		}
	}
}

// noteUsedStandIns finds the stand-ins that serve their first client.
func (c *checker) noteUsedStandIns() {
	for _, a := range c.look.Attempts {
		for _, node := range a.Targets {
			key := Start{node, a.Service}
			if c.unusedStandIns[key] && c.look.Hosts[node].Services[a.Service].State == Works {
				delete(c.unusedStandIns, key)
				c.tally.Measure.UnusedStandIns--
			}
		}
	}
}
