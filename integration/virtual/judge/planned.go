package judge

import (
	"slices"
	"time"
)

// No planned step raises the share of clients that fail, for any store and on any path.

// planned compares an attempt with the one before it. Only a fault of the nodes concerned excuses a rise.
func (c *checker) planned(a Attempt) {
	before, tried := c.before.attempt(a.Client)
	accepted := c.while(AcceptedOutage, a.Client, c.accepted(before))
	header := c.lacksHeader(a.Client)
	if !tried {
		return
	}
	if !slices.Equal(before.Targets, a.Targets) {
		c.tally.Cases[RuleClients]++
	}
	was, is := c.before.Failing(before), c.look.Failing(a)
	if is <= was {
		return
	}
	cause, nodes := c.whyMoreFail(before, a)
	// A gate closes at once for a failing check or an expired certificate, also if the node works.
	doubted := slices.ContainsFunc(a.Targets, func(node string) bool {
		i := c.look.Hosts[node].Services[a.Service]
		hasCause := i.WrongCheck || i.Expired
		return i.State == Refused && hasCause && c.before.works(a.Client, node)
	})
	isTriedAgain := slices.ContainsFunc(a.Targets, func(node string) bool {
		i := c.look.Hosts[node].Services[a.Service]
		wasClosed := !slices.Contains(before.Targets, node) || c.before.Hosts[node].Services[a.Service].State == Refused
		return i.OnlyClientsShow && wasClosed
	})
	fault, members := c.recentFault(nodes...), c.members()
	if cause == "no-node" && c.drainedBefore(before, fault.from) {
		// To keep a port open, only its agent needs the news. No client has to learn anything.
		cause += "/drain-goes-on"
		fault.excuse, members.excuse = Notice, Heartbeats
	}
	if !c.excused(
		fault,
		c.given(WrongCheck, doubted && c.look.count(a.Client).ready > 0),
		c.given(TriedAgain, isTriedAgain && !c.look.Verified),
		accepted,
		ground{AcceptedOutage, c.removed[a.Service]},
		ground{ShortDelay, c.taken[a.Service]}.only(c.topology.DrainDelay < slowestPath),
		members,
		header.only(c.look.count(a.Client).working > 0),
		c.oldSchema.only(a.NoName),
		c.givenUp(a.Client),
	) {
		c.breaks(RuleClients, cause, "%s: the share of clients that fail rises from %.0f %% to %.0f %%; they get %s", a.Client, 100*was, 100*is, c.look.Describe(a))
	}
}

// whyMoreFail returns the cause of a rise, and the nodes whose faults could explain it.
func (c *checker) whyMoreFail(before, a Attempt) (cause string, nodes []string) {
	cause, nodes = "takes-a-node-beside-failing-ones", slices.Concat(c.look.peers(a.Client), before.Targets, a.Targets)
	if len(a.Targets) == 0 {
		cause = c.whyNoTarget(a)
	}
	for _, node := range a.Targets {
		failedBefore := slices.Contains(before.Targets, node) && !c.before.works(a.Client, node)
		if c.look.works(a.Client, node) || failedBefore {
			continue
		}
		cause = c.whyFails(a, node)
		// Roster must tell first and close later, whatever happens to other nodes.
		if c.look.Hosts[node].Services[a.Service].State == Closed && c.look.Failing(a) < 1 {
			return cause, []string{node}
		}
	}
	return cause, nodes
}

// drainedBefore reports whether the drain of a target began before the members could know of a fault.
func (c *checker) drainedBefore(a Attempt, fault time.Time) bool {
	return slices.ContainsFunc(a.Targets, func(node string) bool {
		s := c.instance(node, a.Service)
		return s.stopping && !s.takenAt.IsZero() && s.takenAt.Before(fault.Add(2*c.h.Heartbeat))
	})
}
