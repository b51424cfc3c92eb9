package judge

import (
	"fmt"
	"slices"
)

// After the last fault, the cluster settles as the topology says.

func (c *checker) settled() {
	c.tally.Cases[RuleProgress]++
	if cause, text := c.unsettled(); cause != "" {
		c.breaks(RuleProgress, "never-settles/"+cause, "%s", text)
	}
}

// Settled reports whether a cluster without faults is as its topology says. inForce has the floors
// that must be met even with a shortage.
func Settled(t Topology, inForce map[Part]int, look *Observation, said *Status) bool {
	c := newChecker(History{})
	c.topology, c.inForce, c.look, c.said, c.now = t, inForce, look, said, said.Asked
	cause, _ := c.unsettled()
	return cause == ""
}

// unsettled returns why a cluster without faults is not as its topology says. cause is empty if it is.
func (c *checker) unsettled() (cause, text string) {
	look, said := c.look, c.said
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
		if look.Failing(a) > 0 && !c.excused(c.lacksNodes(a.Service, a.Store)) {
			return "clients-fail", fmt.Sprintf("%s gets %s; %s", a.Client, look.Describe(a), said.Text)
		}
	}
	return c.unfilled()
}

// lacksNodes applies if status names a shortage of a service or of one of its pools. For the clients
// of a store, none of its hosts may be idle.
func (c *checker) lacksNodes(service, store string) ground {
	inShortPool := func(p Pool) bool {
		return slices.Contains(p.Services, service) && slices.Contains(c.said.Short, p.Name)
	}
	stated := slices.Contains(c.said.Short, service) || slices.ContainsFunc(c.look.Pools, inShortPool)
	idle := store != "" && c.anyHost(Client{Store: store}, func(_ string, h Host) bool { return h.Joined && !h.assigned() })
	return c.given(Shortage, stated && !idle)
}

// unfilled returns the floor or pool that lacks nodes, or has stand-ins.
func (c *checker) unfilled() (cause, text string) {
	for _, part := range sortedParts(c.topology.Floors) {
		ready, floor := c.look.readyIn(part), c.topology.Floors[part]
		if ready < floor && !c.excused(c.given(LeftPlace, part.Per && ready == 0), c.lacksNodes(part.Service, "").only(ready >= c.inForce[part])) {
			return "floor", fmt.Sprintf("%s has %d nodes, and the floor %d; %s", part, ready, floor, c.said.Text)
		}
		if slices.Contains(c.said.StandIns, part.Service) && !c.excused(c.lacksNodes(part.Service, "")) {
			return "stand-in", part.Service + " keeps a stand-in; " + c.said.Text
		}
	}
	for _, p := range c.look.Pools {
		working := c.look.working(p)
		if p.Size == 0 || working == p.Size {
			continue
		}
		short := c.given(Shortage, working < p.Size && slices.Contains(c.said.Short, p.Name))
		if !c.excused(short, c.lacksNodes(p.Services[0], "").only(working > p.Size && c.atAFloor(p.Services[0]))) {
			return "pool", fmt.Sprintf("pool %s has %d nodes that work, and its size is %d; %s", p.Name, working, p.Size, c.said.Text)
		}
	}
	return "", ""
}

// atAFloor reports whether a floor of a service needs all its nodes. A pool may then have more
// stand-ins than slots.
func (c *checker) atAFloor(service string) bool {
	for part, floor := range c.topology.Floors {
		if part.Service == service && c.look.readyIn(part) <= floor {
			return true
		}
	}
	return false
}
