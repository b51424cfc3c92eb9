package judge

import (
	"slices"
	"time"
)

// Every wait ends, or status says who must act.

type progressState struct {
	// faultless is true if there was no fault since the current maintenance began. canary is true
	// if there was a canary.
	faultless, canary bool
	// changes has the times at which the operator's topologies took effect.
	changes []time.Time
}

// elects judges a majority without a leader.
func (c *checker) elects() {
	type leaderless struct{}
	majority := slices.ContainsFunc(c.look.Members, func(m Member) bool { return m.Works })
	if majority && !c.look.Leader && !c.excused(ground{NoLeader, c.since(leaderless{})}) {
		c.breaks(RuleProgress, "no-leader", "a majority of the members works, and none leads")
	}
}

// quiet reports whether neither the members nor some nodes have lately had a fault.
func (c *checker) quiet(nodes ...string) bool {
	return !c.holdsNow(c.members()) && !c.holdsNow(c.recentFault(nodes...))
}

// maintenance judges a maintenance that fails.
func (c *checker) maintenance() {
	m := c.look.Maintenance
	if m.ID != c.before.Maintenance.ID {
		c.faultless, c.canary = true, false
	}
	c.faultless = c.faultless && !c.look.Faults && c.quiet(sortedKeys(c.look.Hosts)...)
	c.canary = c.canary || c.look.Canary
	c.returned()
	c.spreads()
	if m.Failure == "" || c.excused(c.given(FaultyHost, !c.faultless)) {
		return
	}
	const text = "a maintenance fails with %s, although nothing has failed"
	if c.canary {
		c.breaks(RuleProgress, "maintenance-fails/during-canary", text, m.Failure)
	} else if !c.excused(c.given(Deadline, m.TooSlow)) {
		c.breaks(RuleProgress, "maintenance-fails/"+m.Failure, text, m.Failure)
	}
}

// returned judges the hosts that count as back since the last observation.
func (c *checker) returned() {
	for _, node := range c.look.Maintenance.Back {
		if c.look.Hosts[node].Off && c.look.Epoch == c.before.Epoch && slices.Contains(c.before.Maintenance.Away, node) {
			c.breaks(RuleProgress, "dead-host-is-back", "%s counts as back, and has been off since its command ended", node)
		}
	}
}

// failsWhenDone is the condition that the cluster hears of a failing service on a node whose maintenance is done.
type failsWhenDone struct{ node, service string }

// spreads judges the grants since the last observation. The same work may have broken an earlier node.
func (c *checker) spreads() {
	m := c.look.Maintenance
	granted := slices.ContainsFunc(m.Away, func(node string) bool { return !slices.Contains(c.before.Maintenance.Away, node) })
	for _, node := range m.Done {
		h := c.look.Hosts[node]
		for _, service := range sortedKeys(h.Services) {
			i := h.Services[service]
			onlyTheCheckIsWrong := i.State == Works && i.CheckPassesNowhere
			if i.Wants != Serving || !i.Told || onlyTheCheckIsWrong {
				continue
			}
			isNew := ground{Notice, c.since(failsWhenDone{node, service})}
			if granted && !c.excused(isNew, c.unheard(node), c.given(OperatorHolds, h.Drain != "" || h.Cordoned)) {
				c.breaks(RuleProgress, "work-after-a-failure", "work is granted while %s fails on %s, which is done", service, node)
			}
		}
	}
}

// undisturbedMove is the condition that nothing has got in the way of a move since its order.
type undisturbedMove struct {
	node string
	id   uint64
}

// moves judges the moves of queues that fail.
func (c *checker) moves() {
	for _, node := range sortedKeys(c.look.Hosts) {
		h, was := c.look.Hosts[node], c.before.Hosts[node].Move
		m, key := h.Move, undisturbedMove{node, h.Move.ID}
		_, undisturbed := c.periods[key]
		source, target := h.Services[m.Service], c.look.Hosts[m.To].Services[m.Service]
		free := c.quiet(node, m.To) && !h.LosesResults && !h.ReachesOnlySMTP && source.Wants == Draining && target.Wants == Serving && target.State == Works
		begins := m.ID != was.ID
		if m.Running && free && (begins || undisturbed) {
			c.since(key)
		}
		if m.Failure != "" && was.Running && !c.excused(c.given(FaultyHost, !free || !undisturbed)) {
			c.breaks(RuleProgress, "move-fails", "the queue of %s does not move, although nothing has failed: %s", node, m.Failure)
		}
	}
}

// maxReturns is how often the drains and faults of a story may give a service back to a node in a minute.
const maxReturns = 4

// loops judges how often a node has been told to serve again, up to its newest set. A restore
// takes moves back, so the count begins again with each epoch.
func (c *checker) loops(newest Fact) {
	sets := c.sets[newest.Node]
	for _, service := range sortedKeys(newest.Wants) {
		returns := 0
		for i := len(sets) - 1; i > 0 && sets[i-1].Version.Epoch == newest.Version.Epoch && newest.At.Sub(sets[i].At) < time.Minute; i-- {
			if sets[i].Wants[service] == Serving && sets[i-1].Wants[service] != Serving {
				returns++
			}
		}
		if returns > maxReturns && !c.excused(c.given(OpenOrder, returns <= maxReturns+c.recentChanges())) {
			c.breaks(RuleProgress, "moves-in-a-loop", "%s returns to %s %d times in a minute", service, newest.Node, returns)
		}
	}
}

// recentChanges counts the topologies of the last minute, without the first one. Each may order a return.
func (c *checker) recentChanges() (count int) {
	for i, at := range c.changes {
		if i > 0 && c.now.Sub(at) < time.Minute {
			count++
		}
	}
	return count
}
