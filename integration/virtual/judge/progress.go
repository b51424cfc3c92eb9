package judge

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

// Every wait ends, or status says who must act. After the last fault is repaired, the cluster
// settles as the topology says.

type progressState struct {
	// faultless is true if there was no fault since the current maintenance began. canary is true
	// if there was a canary.
	faultless, canary bool
}

// maintenance judges a maintenance that fails.
func (c *checker) maintenance() {
	m := c.look.Maintenance
	if m.ID != c.before.Maintenance.ID {
		c.faultless, c.canary = true, false
	}
	c.faultless, c.canary = c.faultless && !c.look.Faults && c.calm(), c.canary || c.look.Canary
	c.returned()
	c.spreads()
	if m.Failure == "" || !c.faultless {
		return
	}
	const text = "a maintenance fails with %s, although nothing has failed"
	if c.canary {
		c.breaks(RuleProgress, "maintenance-fails/during-canary", text, m.Failure)
	} else if !m.TooSlow {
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
		if !h.Heard || h.MissesMember || h.Drain != "" || h.Cordoned {
			continue
		}
		for _, service := range sortedKeys(h.Services) {
			if i := h.Services[service]; i.Wants == Serving && i.Told && c.lasted(failsWhenDone{node, service}) > arrives && granted {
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
		free := c.calm() && source.Wants == Draining && target.Wants == Serving && target.State == Works
		switch {
		case !free || m.ID == was.ID && !undisturbed:
		case m.Running:
			c.lasted(key)
		case m.Failure != "" && undisturbed:
			c.breaks(RuleProgress, "move-fails", "the queue of %s does not move, although nothing has failed: %s", node, m.Failure)
		}
	}
}

// maxReturns is how often the orders and faults of a story may give a service back to a node in a minute.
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
		if returns > maxReturns {
			c.breaks(RuleProgress, "moves-in-a-loop", "%s returns to %s %d times in a minute", service, newest.Node, returns)
		}
	}
}

func (c *checker) settled(f Fact) {
	c.tally[RuleProgress]++
	if cause, text := Unsettled(f.Look, f.Status); cause != "" {
		c.breaks(RuleProgress, "never-settles/"+cause, "%s", text)
	}
}

// Unsettled returns why a cluster without faults is not as its topology says. cause is empty if it is.
func Unsettled(look *Observation, said *Status) (cause, text string) {
	switch {
	case said == nil || !look.Leader:
		return "no-leader", "no member leads"
	case look.SafeMode:
		return "safe-mode", said.Text
	case look.Maintenance.Active:
		return "maintenance", said.Text
	case !said.Settled:
		return "status", said.Text
	case slices.ContainsFunc(look.Users, func(u User) bool { return u.Login != LoginWorks }):
		return "users", said.Text
	}
	for _, node := range sortedKeys(look.Hosts) {
		if look.Hosts[node].Move.Running {
			return "queue-move", "the queue of " + node + " still moves; " + said.Text
		}
		if look.Hosts[node].Drain != "" {
			return "drained-node", node + " stays drained; " + said.Text
		}
	}
	for _, a := range look.Attempts {
		if look.Failing(a) > 0 && len(said.Short) == 0 {
			return "clients-fail", fmt.Sprintf("%s gets %s; %s", a.Client, look.Describe(a), said.Text)
		}
	}
	return unfilled(look, said)
}

// fits reports whether a pool has its size, or a stated shortage. With a shortage, it may also have
// more stand-ins than slots, as long as a floor needs each of them.
func fits(look *Observation, said *Status, p Pool) bool {
	working, service := look.working(p), p.Services[0]
	return working == p.Size || slices.Contains(said.Short, p.Name) && (working < p.Size || look.Sure[service] <= said.Floors[service])
}

// unfilled returns the floor or pool that lacks nodes, or has stand-ins, without a stated shortage.
func unfilled(look *Observation, said *Status) (cause, text string) {
	for _, service := range sortedKeys(said.Floors) {
		if look.Sure[service] < said.Floors[service] {
			return "floor", fmt.Sprintf("%s: %d answer, and its floor in force is %d; %s", service, look.Sure[service], said.Floors[service], said.Text)
		}
		inShortPool := func(p Pool) bool { return slices.Contains(p.Services, service) && slices.Contains(said.Short, p.Name) }
		if slices.Contains(said.StandIns, service) && !slices.Contains(said.Short, service) && !slices.ContainsFunc(look.Pools, inShortPool) {
			return "stand-in", service + " keeps a stand-in; " + said.Text
		}
	}
	for _, p := range look.Pools {
		if working := look.working(p); p.Size > 0 && !fits(look, said, p) {
			cause, text = "pool", cmp.Or(text, fmt.Sprintf("pool %s has %d nodes that work, and its size is %d; %s", p.Name, working, p.Size, said.Text))
		}
	}
	return cause, text
}
