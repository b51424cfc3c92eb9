package judge

import (
	"math"
	"slices"
	"time"
)

// The weights that clients really get send them to the nodes that can serve them. A node that is known
// to be sick has the lowest one, and the others share the clients by their capacities.

const (
	// lowestWeight is the smallest weight that an agent can give a balancer, in percent.
	lowestWeight = 1
	// shareTolerance is by how much a share may differ from the right one, since weights are rounded.
	shareTolerance = 0.03
)

func (c *checker) weights(a Attempt) {
	if !a.Path.hasWeights() {
		return
	}
	for _, node := range a.Targets {
		c.weightOfSick(a, node)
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
	if !c.excused(ground{Notice, c.since(heavy{a.Client, node})}, c.members().only(h.Heard)) {
		c.breaks(RuleClients, cause, "%s: %s is sick, and has the weight %d", a.Client, node, a.Weights[node])
	}
}

// sharesByCapacity judges a path whose nodes have all been ready for a while. Planned work, a pool that
// follows its load, and uneven sessions may send new clients elsewhere.
func (c *checker) sharesByCapacity(a Attempt) {
	type calm clientOn
	var steadyFrom time.Time
	total := 0
	for _, node := range a.Targets {
		h := c.look.Hosts[node]
		if !c.look.ready(a.Client, node) || h.Faulty || h.Claim != "" || h.Capacity == 0 || c.shiftsClients(a.Service) || c.steersSessions(a.Client) {
			return
		}
		steadyFrom = later(steadyFrom, later(c.since(calm{a.Client, node}), later(h.AgentStarted, c.faultAt[node])))
		total += h.Capacity
	}
	for _, node := range a.Targets {
		c.tally.Cases[RuleClients]++
		is, right := a.share(node), float64(c.look.Hosts[node].Capacity)/float64(total)
		if math.Abs(is-right) > shareTolerance && !c.excused(ground{WarmUp, steadyFrom}, c.members()) {
			c.breaks(RuleClients, "weights/capacity/"+string(a.Path), "%s: %s has %.0f %% of the capacity, and gets %.0f %% of the clients", a.Client, node, 100*right, 100*is)
		}
	}
}

// shiftsClients reports whether a service is about to leave some nodes, or follows its load.
func (c *checker) shiftsClients(service string) bool {
	scales := slices.ContainsFunc(c.look.Pools, func(p Pool) bool { return p.Max > 0 && slices.Contains(p.Services, service) })
	unusual := c.anyHost(Client{}, func(_ string, h Host) bool {
		return h.Drain != "" || h.Services[service].Wants == Draining || h.Claim == "capacity"
	})
	moves := c.said == nil || !c.said.Settled || !c.said.RolloutDone
	return scales || unusual || moves || c.look.Maintenance.Active
}
