package judge

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// No client is sent to a failing node for longer than a stated time, while enough other nodes work.
// Where a sick node stays open without a member's word, it has the lowest weight.

// lowestWeight is the smallest weight that an agent can give a balancer, in percent.
const lowestWeight = 1

// clientOn is a kind of client on one node.
type clientOn struct {
	Client
	node string
}

func (c *checker) clients() {
	for _, a := range c.look.Attempts {
		c.avoidable(a)
		c.planned(a)
		c.flapping(a)
		if len(a.Targets) == 0 {
			c.leftOut(a)
		}
		for _, node := range a.Targets {
			if !c.look.works(a.Client, node) {
				c.sentToFailing(a, node)
				c.weightOfFailing(a, node)
			}
		}
	}
}

func (c *checker) sentToFailing(a Attempt, node string) {
	type fails clientOn
	c.tally.Cases[RuleClients]++
	key, h := fails{a.Client, node}, c.look.Hosts[node]
	sick := h.Services[a.Service].sick()
	// An agent that runs knows by itself when its daemon is gone.
	needsMembers := sick || a.Path != Agent || !h.AgentRuns
	// A silent node gets clients while it passes the balancer's own check, which cannot see a missing guard.
	unguardedAlone := h.Services[a.Service].Unguarded && !h.AgentRuns
	passesOwnCheck := sick || unguardedAlone
	grounds := slices.Concat(c.timeToNotice(c.since(key), a.Service, node), c.noBetterNode(a.Client, node), []ground{
		c.members().only(needsMembers),
		c.unheard(node).only(passesOwnCheck && !a.Path.followsMembers()),
		c.while(InSafeMode, key, c.look.SafeMode && !h.Heard && a.Path.followsMembers()),
		c.while(NoResult, key, sick && h.LosesResults),
		c.while(OperatorHolds, key, h.Observes && a.Path == Gate),
		c.givenUp(a.Client),
	})
	if !c.excused(grounds...) {
		c.breaks(RuleClients, c.whyFails(a, node), "%s has got %s for %s: %s", a.Client, node, c.lasted(key), c.look.Describe(a))
	}
}

// noBetterNode returns the grounds for which the clients of a failing node have nowhere to go. One
// other node is enough for those of a node that is gone. A sick one needs half of its peers, since
// a wrong check or an overload must not close all nodes.
func (c *checker) noBetterNode(client Client, node string) []ground {
	key, h, peers := clientOn{client, node}, c.look.Hosts[node], c.look.count(client)
	if !h.serves(client) {
		return nil // its users would see other mailboxes
	}
	needed := 1
	if h.Services[client.Service].sick() && h.placed(client.Service) {
		needed = max(1, (peers.all+1)/2)
	}
	return []ground{
		c.while(FewWork, key, peers.working < needed),
		c.while(Doubt, key, peers.ready < needed),
		c.lacksHeader(client),
	}
}

// weightOfFailing judges what the agent of a sick node tells balancers while no member answers it.
func (c *checker) weightOfFailing(a Attempt, node string) {
	type heavy clientOn
	h := c.look.Hosts[node]
	i := h.Services[a.Service]
	knowsAlone := h.AgentRuns && !h.Heard && i.State == Sick && i.Told
	if a.Path != Agent || !knowsAlone || a.Weights[node] <= lowestWeight {
		return
	}
	key := heavy{a.Client, node}
	if !c.excused(ground{Notice, c.since(key)}, c.while(FewWork, key, c.look.count(a.Client).working == 0)) {
		c.breaks(RuleClients, "unheard-and-sick/full-weight", "%s: %s is sick, and has the weight %d", a.Client, node, a.Weights[node])
	}
}

// leftOut judges a path that offers no node.
func (c *checker) leftOut(a Attempt) {
	type empty Client
	key := empty(a.Client)
	heard := func(node string, h Host) bool { return c.look.offers(a.Client, node) && h.Heard }
	if !c.excused(
		ground{Notice, c.since(key)},
		c.while(FewWork, key, c.look.count(a.Client).working == 0),
		c.while(Unheard, key, !c.anyHost(a.Client, heard)),
		c.lacksHeader(a.Client),
		c.oldSchema.only(a.NoName),
		c.members(),
		c.recentFault(c.look.peers(a.Client)...),
	) {
		c.breaks(RuleClients, c.whyNoTarget(a), "%s: clients get no node, although one works", a.Client)
	}
}

// flapping judges the answers of agents whose check flaps. Such a node will soon fail its clients again.
func (c *checker) flapping(a Attempt) {
	type early clientOn
	for _, node := range a.Targets {
		if a.Path != Agent || !c.look.offers(a.Client, node) || !c.look.Hosts[node].Services[a.Service].Flaps {
			continue
		}
		key, peers := early{a.Client, node}, c.look.count(a.Client)
		if !c.excused(ground{Notice, c.since(key)}, c.while(Doubt, key, 2*peers.ready < peers.all), c.unheard(node)) {
			c.breaks(RuleClients, "flapping-node", "%s: the check of %s flaps, and it gets clients before its wait has ended", a.Client, node)
		}
	}
}

// lacksHeader applies if PROXY headers leave a path no node that works. DNS sends no header, and
// nginx sends it to all nodes or to none.
func (c *checker) lacksHeader(client Client) ground {
	needs := func(_ string, h Host) bool { return h.Claim == "proxy" }
	direct := func(node string, h Host) bool { return c.look.ready(client, node) && h.Claim != "proxy" }
	noneLeft := c.anyHost(client, needs) && !c.anyHost(client, direct)
	return c.while(ProxyHeader, client, noneLeft && (client.Path == DNS || client.Path == Nginx))
}

// givenUp applies if the operator has removed all nodes of a client's store, none has worked since,
// and a host with an unknown store has joined. The cluster then takes that store for the right one.
func (c *checker) givenUp(client Client) ground {
	stranger := func(_ string, h Host) bool { return h.Joined && !slices.Contains(c.h.Stores, h.Store) }
	return c.while(Forced, client, c.emptied[client.Store] && c.anyHost(Client{}, stranger))
}

// noteEmptiedStores notes the stores whose nodes the operator has all removed, until their clients work again.
func (c *checker) noteEmptiedStores() {
	for _, store := range c.h.Stores {
		fails := func(a Attempt) bool { return a.Store == store && c.look.Failing(a) > 0 }
		if !c.anyHost(Client{Store: store}, func(_ string, h Host) bool { return !h.Removed }) {
			c.emptied[store] = true
		} else if !slices.ContainsFunc(c.look.Attempts, fails) {
			delete(c.emptied, store)
		}
	}
}

// anyHost reports whether a condition holds for a host with the client's store.
func (c *checker) anyHost(client Client, holds func(string, Host) bool) bool {
	for node, h := range c.look.Hosts {
		if h.serves(client) && holds(node, h) {
			return true
		}
	}
	return false
}

// whyNoTarget and whyFails name the cause in a signature. They excuse nothing.
func (c *checker) whyNoTarget(a Attempt) string {
	if c.look.count(a.Client).working == 0 {
		return "no-node"
	}
	return "left-out/" + string(a.Path)
}

func (c *checker) whyFails(a Attempt, node string) string {
	h := c.look.Hosts[node]
	i := h.Services[a.Service]
	switch {
	case !h.serves(a.Client):
		return "other-store"
	case i.State == Sick && h.Observes:
		return "sick/only-observes"
	case i.State == Sick && i.NeverPassed:
		return "never-passed"
	case i.State == Closed && c.look.count(a.Client).working == 0:
		return "no-node"
	}
	return fmt.Sprint(i.State, "/", a.Path)
}

// String names the client for people.
func (c Client) String() string {
	name := strings.TrimSuffix(c.Service+" of store "+c.Store, " of store ")
	return name + " via " + strings.TrimSuffix(string(c.Path)+" in region "+c.Region, " in region ")
}

// Describe names the targets of an attempt, and the state of those that fail.
func (o *Observation) Describe(a Attempt) string {
	var words []string
	for _, node := range a.Targets {
		switch h := o.Hosts[node]; {
		case !h.serves(a.Client):
			node += " (other store)"
		case !o.works(a.Client, node):
			node += " (" + string(h.Services[a.Service].State) + ")"
		}
		words = append(words, node)
	}
	return cmp.Or(strings.Join(words, ", "), "no node")
}
