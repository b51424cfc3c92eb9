package judge

import (
	"fmt"
	"slices"
	"time"
)

// While clients fail, status is not OK and not "planned work", at the latest after the check's
// interval and time limit.

type statusState struct {
	// failing has the ways in which clients failed at the last observation.
	failing []failure
	// hidden has those of them that a status has not shown since.
	hidden []failure
}

type failure struct {
	since       time.Time
	cause, text string
	key         any
}

// overload is the multiple of their target at which nodes fail their clients.
const overload = 2

func (c *checker) noteFailure(key any, cause, text string) {
	c.failing = append(c.failing, failure{since: c.now.Add(-c.lasted(key)), cause: cause, text: text, key: key})
}

// noteFailures notes each way in which an attempt may fail.
func (c *checker) noteFailures(a Attempt) {
	type fails struct {
		Client
		node, cause string
		// wants is part of the key, since a drain begins to take the clients away.
		wants Want
		// repaired is too, since a path needs a moment to find a node that works again.
		repaired bool
	}
	text := fmt.Sprintf("%s gets %s", a.Client, c.look.Describe(a))
	if len(a.Targets) == 0 {
		if cause := c.whyNoTarget(a); cause != "" {
			c.noteFailure(fails{Client: a.Client, cause: cause, repaired: c.anyWorks(a.Client)}, cause, text)
		}
	}
	for _, node := range a.Targets {
		if c.look.works(a.Client, node) {
			continue
		}
		i := c.look.Hosts[node].Services[a.Service]
		cause := c.whyFails(a, node)
		if cause == "" && a.Path != DNS {
			cause = string(i.State)
		}
		if cause != "" {
			c.noteFailure(fails{a.Client, node, cause, i.Wants, false}, cause, text)
		}
	}
}

func (c *checker) noteOverload() {
	type overloaded string
	for _, p := range c.look.Pools {
		working := c.look.working(p)
		if working == 0 || p.Needed <= overload*working || c.anyClaim("capacity") || c.lacksFigures(p) {
			continue
		}
		cause := "overload"
		if c.look.Maintenance.Active {
			cause += "/maintenance"
		} else if c.said != nil && (len(c.said.Waiting) > 0 || !c.said.RolloutDone) {
			cause += "/held-moves"
		}
		c.noteFailure(overloaded(p.Name), cause, fmt.Sprintf("pool %s has %d nodes for the load of %d", p.Name, working, p.Needed))
	}
}

// lacksFigures reports whether the leader is new, or does not hear a node of a pool. It cannot know
// the load then.
func (c *checker) lacksFigures(p Pool) bool {
	return c.look.Leads != c.before.Leads || slices.ContainsFunc(c.look.workers(p), func(node string) bool { return !c.look.Hosts[node].Heard })
}

// status judges the newest answer.
func (c *checker) status() {
	for _, f := range c.failing {
		if c.said.Asked.Sub(f.since) <= c.h.CheckWithin+2*c.h.Heartbeat {
			continue
		}
		c.tally[RuleStatus]++
		if c.said.Fine != "" && c.now.After(c.noticed.Add(arrives/2)) {
			f.text = fmt.Sprintf("status says %s, and for %s %s", c.said.Fine, c.now.Sub(f.since).Round(time.Second), f.text)
			c.hidden = append(c.hidden, f)
		}
	}
}

// confirmHidden reports the hidden failures that still last. The others may have ended before the status.
func (c *checker) confirmHidden() {
	for _, f := range c.hidden {
		if _, lasts := c.nextPeriods[f.key]; lasts {
			c.breaks(RuleStatus, f.cause, "%s", f.text)
		}
	}
	c.hidden = nil
}
