package judge

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// This file has the rules for each attempt of a client.

// clientOn is a kind of client on one node.
type clientOn struct {
	Client
	node string
}

func (c *checker) clients() {
	for _, a := range c.look.Attempts {
		c.avoidable(a)
		c.planned(a)
		c.weights(a)
		c.ownStore(a)
		c.staysOpen(a)
	}
}

// staysOpen judges a path that has just lost its last node. If all nodes are healthy, only Roster has
// closed the service. A wrong check, an overload or a cut from the members must never do that.
func (c *checker) staysOpen(a Attempt) {
	before, _ := c.before.attempt(a.Client)
	if len(a.Targets) > 0 || len(before.Targets) == 0 {
		return
	}
	c.tally.Cases[RuleClients]++
	hasCause := func(node string) bool {
		h := c.look.Hosts[node]
		i := h.Services[a.Service]
		runs := i.State == Works || i.State == Refused && i.Fit
		was := c.before.Hosts[node].Services[a.Service]
		justRecovered := !was.Fit || was.State == Dead
		return !runs || justRecovered || i.Wants != Serving || i.Expired || h.Claim == "proxy" || !h.AgentRuns && a.Path == Agent
	}
	if slices.ContainsFunc(slices.Concat(before.Targets, c.look.peers(a.Client)), hasCause) {
		return
	}
	if !c.excused(c.given(AcceptedOutage, c.accepted(before)), c.oldSchema.only(a.NoName)) {
		c.breaks(RuleClients, "whole-service-closed/"+string(a.Path), "%s: clients get no node, although all of %v work", a.Client, before.Targets)
	}
}

// ownStore judges the nodes that would show a client other mailboxes. That is wrong even if no other one works.
func (c *checker) ownStore(a Attempt) {
	type strange clientOn
	for _, node := range a.Targets {
		if !c.look.Hosts[node].serves(a.Client) && !c.excused(ground{Notice, c.since(strange{a.Client, node})}, c.members(), c.givenUp(a.Client)) {
			c.breaks(RuleClients, "other-store", "%s gets %s", a.Client, c.look.Describe(a))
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
