package judge

import (
	"math"
	"slices"
	"time"
)

// The weights that clients really get send them to the nodes that can serve them. A node that is known
// to be sick has the lowest one, and the others share the clients by their capacities. A weight that is
// lowered for a while gives no node more than twice its share, and ends without a leader.

const (
	// lowestWeight is the smallest weight that an agent can give a balancer, in percent.
	lowestWeight = 1
	// shareTolerance is by how much a share may differ from the right one, since weights are rounded.
	shareTolerance = 0.03
	// mostTimesShare limits the clients of a node while others have lower weights.
	mostTimesShare = 2
	// loweredFor is how long a lowered weight may last without a leader. It includes the time limit of a call.
	loweredFor = 40 * time.Second
)

func (c *checker) weights(a Attempt) {
	if !a.Path.hasWeights() {
		return
	}
	for _, node := range a.Targets {
		c.weightOfSick(a, node)
		c.weightWithoutLeader(a, node)
	}
	c.sharesByCapacity(a)
}

// weightOfSick judges a sick node that stays open beside one that works. Its agent can tell a balancer
// that without any member.
func (c *checker) weightOfSick(a Attempt, node string) {
	type heavy clientOn
	h, peers := c.look.Hosts[node], c.look.count(a.Client)
	i := h.Services[a.Service]
	isKnown := h.AgentRuns && i.State == Sick && i.Told && !h.LosesChecks
	tellsAlone := !h.Heard && a.Path == Agent && peers.working > 0
	if !isKnown || a.weight(node) <= lowestWeight || !tellsAlone && (!h.Heard || peers.ready == 0) {
		return
	}
	c.tally.Cases[RuleClients]++
	cause := "weights/sick/" + string(a.Path)
	if tellsAlone {
		cause = "unheard-and-sick/full-weight"
	}
	if !c.excused(ground{Notice, c.since(heavy{a.Client, node})}, c.members().only(h.Heard), c.peersLackRoom(a.Client).only(h.Heard)) {
		c.breaks(RuleClients, cause, "%s: %s is sick, and has the weight %d", a.Client, node, a.Weights[node])
	}
}

// weightWithoutLeader judges a node that has been healthy since before its path lost the leader.
func (c *checker) weightWithoutLeader(a Attempt, node string) {
	type healthy clientOn
	type unled clientOn
	h, largest := c.look.Hosts[node], 0
	for _, other := range c.look.Hosts {
		if other.Claim == "capacity" {
			return
		}
		largest = max(largest, other.Capacity)
	}
	i := h.Services[a.Service]
	if i.State != Works || i.WrongCheck || i.StoreHangs || i.Told || i.Expired || h.LosesChecks || !h.AgentRuns || largest == 0 {
		return
	}
	healthyFor := c.lasted(healthy{a.Client, node})
	if c.look.Restoring || a.Path == Agent && h.Heard || a.Path != Agent && c.look.Leader {
		return
	}
	unledFor := c.lasted(unled{a.Client, node})
	if unledFor <= loweredFor || healthyFor < unledFor+arrives {
		return
	}
	c.tally.Cases[RuleClients]++
	if normal := 100 * h.Capacity / largest; a.weight(node) < normal {
		c.breaks(RuleClients, "weights/no-end/"+string(a.Path), "%s: %s has the weight %d instead of %d, after %s without a leader", a.Client, node, a.weight(node), normal, unledFor)
	}
}

// sharesByCapacity judges a path whose nodes have all been ready for a while. Planned work, a pool that
// follows its load, and uneven sessions may send new clients elsewhere, but only up to a limit.
func (c *checker) sharesByCapacity(a Attempt) {
	type ready clientOn
	type calm clientOn
	type crowded clientOn
	var steadyFrom time.Time
	total := 0
	for _, node := range a.Targets {
		h := c.look.Hosts[node]
		if !c.look.ready(a.Client, node) || h.Faulty || h.Claim != "" || h.Capacity == 0 {
			return
		}
		steadyFrom = later(steadyFrom, later(c.since(ready{a.Client, node}), later(h.AgentStarted, c.faultAt[node])))
		total += h.Capacity
	}
	mayShift := c.shiftsClients(a.Service) || c.steersSessions(a.Client)
	for _, node := range a.Targets {
		c.tally.Cases[RuleClients]++
		is, right := a.share(node), float64(c.look.Hosts[node].Capacity)/float64(total)
		var news ground
		cause := "capacity"
		switch {
		case !mayShift:
			if news = (ground{WarmUp, c.since(calm{a.Client, node})}); math.Abs(is-right) <= shareTolerance {
				continue
			}
		case is > mostTimesShare*right+shareTolerance && !c.anyHost(Client{}, hasOddCapacity):
			cause, news = "twice", ground{Notice, c.since(crowded{a.Client, node})} // agents hear of a change in turn
		default:
			continue
		}
		if !c.excused(ground{WarmUp, steadyFrom}, news, c.members()) {
			c.breaks(RuleClients, "weights/"+cause+"/"+string(a.Path), "%s: %s has %.0f %% of the capacity, and gets %.0f %% of the clients", a.Client, node, 100*right, 100*is)
		}
	}
}

func hasOddCapacity(_ string, h Host) bool { return h.Claim == "capacity" }

// shiftsClients reports whether a service is about to leave some nodes, or follows its load.
func (c *checker) shiftsClients(service string) bool {
	scales := slices.ContainsFunc(c.look.Pools, func(p Pool) bool { return p.Max > 0 && slices.Contains(p.Services, service) })
	unusual := c.anyHost(Client{}, func(_ string, h Host) bool {
		return h.Drain != "" || h.Services[service].Wants == Draining || h.Claim == "capacity"
	})
	moves := c.said == nil || !c.said.Settled || !c.said.RolloutDone
	return scales || unusual || moves || c.look.Maintenance.Active
}
