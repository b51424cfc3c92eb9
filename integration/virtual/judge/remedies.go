package judge

import (
	"cmp"
	"slices"
	"time"
)

// This file says what Roster could do about a harm, or why it can do nothing. Such an obstacle is a fact
// of the world or an order of the operator, and never a wait of Roster's own.

// remedy is a node that could serve the clients that fail.
type remedy struct {
	node string
	// needsStart is false if its daemon runs for clients already, even behind a closed gate.
	needsStart bool
	// since is from when Roster could use it.
	since time.Time
}

type remedyState struct {
	tries map[Start]try
	// lastSeenWorking has the services that had been working for a while when their agent was last heard.
	lastSeenWorking map[Start]bool
	relapses        map[Start]relapse
	// overloaded has the services whose check has ever failed although they were fit.
	overloaded map[Start]bool
	// hadAnotherHost has the nodes whose host was replaced.
	hadAnotherHost map[string]bool
	// safeModeBegan is zero without safe mode.
	safeModeBegan time.Time
}

func (c *checker) noteRemedies() {
	type ready Start
	c.noteTries()
	c.noteRelapses()
	c.safeModeBegan = c.safeModeSince()
	for node, h := range c.look.Hosts {
		for service := range h.Services {
			key := Start{node, service}
			c.overloaded[key] = c.overloaded[key] || h.Services[service].WrongCheck
			if h.Heard {
				c.lastSeenWorking[key] = c.look.ready(Client{Service: service}, node) && c.lasted(ready(key)) >= Excuses[Heartbeats].Limit
			}
		}
	}
}

// bestRemedy returns the remedy that would end a harm first, or else the obstacle.
func (c *checker) bestRemedy(a Attempt, h harmed) (remedy, Excuse) {
	type usable struct {
		Client
		node       string
		needsStart bool
	}
	if obstacle := c.obstacleOf(a, h); obstacle != "" {
		return remedy{}, obstacle
	}
	var remedies []remedy
	var obstacle Excuse
	for _, node := range c.look.fit(h.Client) {
		i := c.look.Hosts[node].Services[h.Service]
		runs := i.Wants == Serving && (i.State == Works || i.State == Refused)
		r := remedy{node: node, needsStart: !runs}
		if why := c.keepsFrom(a, h, r); why != "" {
			if obstacle == "" || obstacle == UnknownLoad { // that is also what the overloaded nodes themselves get
				obstacle = why
			}
			continue
		}
		r.since = c.since(usable{h.Client, node, r.needsStart})
		remedies = append(remedies, r)
	}
	if len(remedies) == 0 {
		return remedy{}, obstacle
	}
	slices.SortStableFunc(remedies, soonestFirst)
	needed := c.neededRemedies(h)
	if len(remedies) < needed {
		return remedy{}, MostFail
	}
	return remedies[needed-1], ""
}

func soonestFirst(a, b remedy) int {
	switch {
	case a.needsStart == b.needsStart:
		return a.since.Compare(b.since)
	case a.needsStart:
		return 1
	}
	return -1
}

// neededRemedies returns how many nodes must work before the clients of a harm can leave their node. One
// is enough if that node is gone. A sick one may only have a wrong check or too much load, and nobody can
// tell that while most of the nodes that accept clients fail too.
func (c *checker) neededRemedies(h harmed) int {
	if !c.onlySeemsToFail(h) {
		return 1
	}
	return max(1, c.failingPeers(h.Client))
}

// failingPeers counts the nodes of a client that are up, and fail their checks.
func (c *checker) failingPeers(client Client) (failing int) {
	for _, node := range c.look.peers(client) {
		peer := c.look.Hosts[node]
		i := peer.Services[client.Service]
		isUp := c.holdsNow(ground{Silence, c.heardAt[node]})
		isBroken := i.State == Sick || i.State == Refused && !i.Fit
		runs := i.State == Works || i.State == Refused
		fails := isBroken || runs && i.WrongCheck
		if isUp && fails && i.Wants == Serving && peer.placed(client.Service) {
			failing++
		}
	}
	return failing
}

// onlySeemsToFail reports whether the node of a harm accepts clients, so that only a check tells of its fault.
func (c *checker) onlySeemsToFail(h harmed) bool {
	host := c.look.Hosts[h.node]
	return host.Services[h.Service].sick() && host.placed(h.Service) && host.serves(h.Client)
}

// obstacleOf returns why no remedy can end a harm, or nothing.
func (c *checker) obstacleOf(a Attempt, h harmed) Excuse {
	host := c.look.Hosts[h.node]
	i := host.Services[h.Service]
	// A test of its port sees neither a lost store nor a missing guard.
	passesOwnCheck := i.sick() || i.Unguarded && !host.AgentRuns
	isSent := h.kind == failingNode
	mayBeAway := func(node string, _ Host) bool { return c.mayBeAway(node, h.Service) }
	// A restored cluster does not know which users such a host has open.
	unknown := func(_ string, other Host) bool { return c.restored && other.Joined && other.Unconfirmed }
	return c.firstHolding(
		c.given(NoLeader, !c.look.Leader && c.needsMembers(h)),
		c.given(Unheard, isSent && !host.Heard && passesOwnCheck),
		c.given(Unheard, h.kind == failedLogin && !host.Heard && host.Dovecot.Answers),
		c.withinSafeModeMax().only(isSent && !host.Heard && h.Path.followsMembers() && !c.hasWitness(h.node)),
		c.given(NoResult, i.sick() && host.LosesChecks),
		c.peersLackRoom(h.Client).only(isSent && i.sick()),
		c.given(OperatorHolds, isSent && host.Observes && h.Path == Gate),
		c.given(AcceptedOutage, c.look.count(h.Client).working == 0 && (c.accepted(a) || c.anyHost(h.Client, mayBeAway))),
		c.lacksHeader(h.Client).only(h.kind == noNode || host.serves(h.Client)),
		c.givenUp(h.Client),
		c.oldSchema.only(a.NoName),
		c.mayStillBeOpen(h.node).only(h.kind == failedLogin),
		c.given(OpenMailbox, h.kind == failedLogin && c.anyHost(h.Client, unknown)),
	)
}

// peersLackRoom applies while the nodes that work could not carry all clients, and one of them has failed its check
// under them. Closing a sick node would make that happen again, and nobody can tell how many clients it must keep.
func (c *checker) peersLackRoom(client Client) ground {
	wasOverloaded := func(node string, h Host) bool {
		return h.Services[client.Service].Fit && c.overloaded[Start{node, client.Service}]
	}
	return c.given(UnknownLoad, c.look.lacksCapacity(client) > 0 && c.anyHost(client, wasOverloaded))
}

// hasWitness reports whether one of any four other hosts can tell that a silent one no longer answers. Its agent
// must be heard, and must have run while that host was heard.
func (c *checker) hasWitness(node string) bool {
	others, blind := 0, 0
	for other, h := range c.look.Hosts {
		if other == node || !h.Joined {
			continue
		}
		others++
		if !h.Heard || c.heardAt[node].Sub(h.AgentStarted) < Excuses[Heartbeats].Limit {
			blind++
		}
	}
	return blind < min(4, others) && !c.look.LastSchema
}

// withinSafeModeMax applies for as long as the operator's policy lets safe mode wait.
func (c *checker) withinSafeModeMax() ground {
	return c.given(SafeModeMax, c.look.SafeMode && c.now.Sub(c.safeModeBegan) <= c.topology.SafeModeMax)
}

// mayStillBeOpen applies while nobody can be sure that a host has closed the mailboxes of its users.
func (c *checker) mayStillBeOpen(node string) ground {
	h := c.look.Hosts[node]
	if oldHostMayRun := c.hadAnotherHost[node] && !h.Dovecot.HasFence; h.Heard && !oldHostMayRun {
		return c.given(OpenMailbox, h.Services["imap"].StoreHangs || h.Services["imap"].Hangs) // its processes cannot end
	}
	hasMember := slices.ContainsFunc(c.look.Members, func(m Member) bool { return m.Host == node && m.Works })
	memberFails := slices.ContainsFunc(c.look.Members, func(m Member) bool { return !m.Works })
	forbidden := c.topology.Repair != Auto || h.Observes || c.holdsNow(c.mayBeFrozen(Start{node, "imap"}))
	unsafe := c.holdsNow(c.withinSafeModeMax()) && c.unheardHosts() > 1 || hasMember && memberFails
	return c.given(OpenMailbox, !h.Dovecot.HasFence || forbidden || unsafe)
}

// unheardHosts counts the hosts of the cluster whose agents do not reach the members.
func (c *checker) unheardHosts() (count int) {
	for _, h := range c.look.Hosts {
		if h.Joined && !h.Heard {
			count++
		}
	}
	return count
}

// keepsFrom returns why Roster cannot use one node against a harm, or nothing.
func (c *checker) keepsFrom(a Attempt, h harmed, r remedy) Excuse {
	host := c.look.Hosts[r.node]
	i := host.Services[h.Service]
	isTarget := slices.Contains(a.Targets, r.node)
	needsPassingCheck := c.onlySeemsToFail(h) || h.kind == overloaded || h.kind == failedLogin
	grounds := []ground{
		c.given(OperatorHolds, host.Drain == ByOperator || host.Granted || !host.placed(h.Service)),
		c.given(Unheard, !host.Heard && !c.isWorthTrying(a, r)),
		c.given(WrongCheck, i.WrongCheck && needsPassingCheck),
		c.given(WrongCheck, i.Expired),
		c.given(UnknownLoad, h.kind == overloaded && (isTarget || r.needsStart && !c.look.lacksWorkers(h.Client))),
	}
	if r.needsStart && i.Wants != Serving {
		grounds = append(grounds, c.keepsFromStarting(h.Client, r.node)...)
	}
	return c.firstHolding(grounds...)
}

// isWorthTrying reports whether a path leaves out a silent node that is the best guess for its clients.
func (c *checker) isWorthTrying(a Attempt, r remedy) bool {
	leftOut := !r.needsStart && !slices.Contains(a.Targets, r.node)
	return leftOut && a.Path.followsMembers() && c.lastSeenWorking[Start{r.node, a.Service}] && c.look.count(a.Client).ready == 0
}

// keepsFromStarting returns the grounds for which a node must not get a service.
func (c *checker) keepsFromStarting(client Client, node string) []ground {
	h := c.look.Hosts[node]
	i := h.Services[client.Service]
	frozen := slices.ContainsFunc(append(c.look.peers(client), node), func(node string) bool {
		return c.mayBeFrozen(Start{node, client.Service}).from.After(c.now)
	})
	// While enough nodes work, the floor says whether a repair may use other pools.
	hasFloor := c.look.count(client).working >= max(1, c.topology.Floors[Part{Service: client.Service}], c.failingPeers(client))
	return []ground{
		c.given(OperatorHolds, frozen || c.topology.Repair != Auto || h.Cordoned || h.Observes || h.Reserved),
		c.given(OperatorHolds, hasFloor && h.assigned() && i.Wants == Nothing),
		c.given(OpenMailbox, i.AwaitsUsers),
		c.wrongClock.only(c.restored),
	}
}

// lacksWorkers reports whether a client has fewer working nodes than the counts of its pools.
func (o *Observation) lacksWorkers(c Client) bool {
	return slices.ContainsFunc(o.Pools, func(p Pool) bool {
		return slices.Contains(p.Services, c.Service) && cmp.Or(p.Store, c.Store) == c.Store && o.working(p) < p.Size
	})
}
