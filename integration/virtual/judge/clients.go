package judge

import (
	"cmp"
	"slices"
	"strings"
	"time"
)

// No planned step raises the share of clients that fail, for any store and on any path. And only
// doubt fails open: a node that is gone gets no clients while another one works, and a sick node
// gets none while at least half of the nodes are ready.

type clientState struct {
	// last has the last attempt of each client.
	last map[Client]Attempt
	// removed is when a node last lost a service that the operator had taken out of the topology.
	removed map[string]time.Time
	// header is when each host last needed a PROXY header.
	header map[string]time.Time
	// lostToHeader is when the operator last turned on a PROXY header on the only nodes of a client.
	lostToHeader map[Client]time.Time
}

// String names the client for people.
func (c Client) String() string {
	name := strings.TrimSuffix(c.Service+" of store "+c.Store, " of store ")
	return name + " via " + strings.TrimSuffix(string(c.Path)+" in region "+c.Region, " in region ")
}

// slowestPath is how long a client may use a node after its drain has begun.
const slowestPath = 4 * time.Second

func (c *checker) clients() {
	attempts := map[Client]Attempt{}
	c.failing = nil
	for node, h := range c.look.Hosts {
		if h.Claim == "proxy" {
			c.header[node] = c.now
		}
	}
	for _, a := range c.look.Attempts {
		if c.givenUp(a.Client) {
			continue
		}
		attempts[a.Client] = a
		if before, tried := c.last[a.Client]; !c.followsHeader(a.Client) && tried && c.calm() {
			c.planned(before, a)
		}
		c.flapping(a)
		if c.look.Failing(a) > 0 {
			c.published(a)
			c.noteFailures(a)
		}
	}
	c.last = attempts
	c.noteOverload()
}

// givenUp reports whether the operator has removed all nodes of a client's store, and none has worked
// since, while a host with an unknown store is registered. The cluster then takes that store for the right one.
func (c *checker) givenUp(client Client) bool {
	type removed Client
	_, was := c.periods[removed(client)]
	unknown := func(_ string, h Host) bool { return h.Registered && !slices.Contains(c.h.Stores, h.Store) }
	if client.Store == "" || c.anyWorks(client) || !was && c.anyHost(client, func(_ string, h Host) bool { return h.Registered }) {
		return false
	}
	c.lasted(removed(client))
	return c.anyHost(Client{}, unknown)
}

// followsHeader reports whether a path may still show that a new PROXY header left it no node,
// although another node has begun to serve since.
func (c *checker) followsHeader(client Client) bool {
	leaves := func(node string, h Host) bool {
		return c.before.offers(client, node) && c.before.Hosts[node].Claim != "proxy" && h.Claim == "proxy" && c.lacksHeader(client.Path, node)
	}
	stays := func(node string, _ Host) bool {
		return c.before.offers(client, node) && c.look.offers(client, node) && !c.lacksHeader(client.Path, node)
	}
	if c.anyHost(client, leaves) && !c.anyHost(client, stays) {
		c.lostToHeader[client] = c.now
	}
	return c.now.Sub(c.lostToHeader[client]) <= slowestPath
}

// offers reports whether a node works for a client, and is not told to drain or stop.
func (o *Observation) offers(client Client, node string) bool {
	return o.works(client, node) && o.Hosts[node].Services[client.Service].Wants == Serving
}

// planned judges two attempts between which only Roster has acted.
func (c *checker) planned(before, a Attempt) {
	if !slices.Equal(before.Targets, a.Targets) {
		c.tally[RuleClients]++
	}
	was, is := c.before.Failing(before), c.look.Failing(a)
	tooSoon := c.h.DrainDelay < slowestPath && c.now.Sub(c.taken[a.Service]) < slowestPath+slack
	if is <= was || c.accepted(before) || tooSoon || c.now.Sub(c.removed[a.Service]) < c.h.DrainDelay+slack { // the operator has chosen that
		return
	}
	report := func(cause string) {
		if cause != "" {
			c.breaks(RuleClients, cause, "%s: the share of clients that fail rises from %.0f %% to %.0f %%; they get %s", a.Client, 100*was, 100*is, c.look.Describe(a))
		}
	}
	if len(a.Targets) == 0 {
		report(c.whyNoTarget(a))
		return
	}
	old, fresh := c.splitFailing(before, a)
	for _, node := range fresh {
		if !c.joinsWithoutHeader(a, node) {
			report(c.whyFails(a, node))
		}
	}
	if len(fresh) == 0 && slices.ContainsFunc(old, func(node string) bool { return c.whyFails(a, node) != "" }) {
		report("takes-a-node-beside-failing-ones")
	}
}

// joinsWithoutHeader reports whether a sick node that already had clients joins a path because the
// operator has turned off its PROXY header. published judges whether it may have clients at all.
func (c *checker) joinsWithoutHeader(a Attempt, node string) bool {
	listed := c.last[Client{Service: a.Service, Store: a.Store, Path: List}].Targets
	return c.lacksHeader(a.Path, node) && c.look.Hosts[node].Claim != "proxy" &&
		c.before.Hosts[node].Services[a.Service].State == Sick && slices.Contains(listed, node)
}

// accepted reports whether the operator has accepted an outage for a client's store. For a service
// without a store, that must hold for every node that the client had.
func (c *checker) accepted(a Attempt) bool {
	if len(a.Targets) == 1 && c.drainMayArrive(a.Targets[0], a.Service) {
		return true
	}
	if a.Store != "" {
		return c.outage(a.Service, []string{a.Store})
	}
	return !slices.ContainsFunc(a.Targets, func(node string) bool { return !c.mayBeAway(node, a.Service) })
}

// drainMayArrive reports whether a drain with an accepted outage is so new that a path may show it
// only now, even if the operator has cancelled it.
func (c *checker) drainMayArrive(node, service string) bool {
	return slices.ContainsFunc(c.sets[node], func(set Fact) bool {
		return set.Outage && set.Wants[service] == Draining && c.now.Sub(set.At) <= slowestPath
	})
}

// splitFailing returns the targets that fail: those that failed such clients before, and the others.
func (c *checker) splitFailing(before, a Attempt) (old, fresh []string) {
	for _, node := range a.Targets {
		switch {
		case c.look.works(a.Client, node):
		case slices.Contains(before.Targets, node) && !c.before.works(a.Client, node):
			old = append(old, node)
		default:
			fresh = append(fresh, node)
		}
	}
	return old, fresh
}

// published judges the targets that fail for longer than the news of it may take.
func (c *checker) published(a Attempt) {
	type wrong struct {
		Client
		node, cause string
	}
	if !c.look.Leader || !c.anyWorks(a.Client) {
		return
	}
	if len(a.Targets) == 0 && c.calm() {
		if cause := c.whyNoTarget(a); cause != "" && c.lasted(wrong{a.Client, "", cause}) > arrives {
			c.breaks(RuleClients, cause, "%s: clients get no node, although one works", a.Client)
		}
	}
	ready, others := c.look.count(a.Client)
	for _, node := range a.Targets {
		if !mustBeOut(c.look.Hosts[node], a.Client, ready, others) {
			continue
		}
		if cause := c.whyFails(a, node); cause != "" && c.lasted(wrong{a.Client, node, cause}) > arrives {
			c.breaks(RuleClients, cause, "%s: %d nodes are ready, and clients get %s", a.Client, ready, c.look.Describe(a))
		}
	}
}

// flapping judges the answers of agents whose check flaps. Such a node is sick, although it works.
func (c *checker) flapping(a Attempt) {
	type early struct {
		Client
		node string
	}
	ready, others := c.look.count(a.Client)
	if a.Path != Agent || !c.look.Leader || c.look.SafeMode || ready < others {
		return
	}
	for _, node := range a.Targets {
		if c.working(a.Client, node) && c.look.Hosts[node].Services[a.Service].Flaps && c.lasted(early{a.Client, node}) > arrives {
			c.breaks(RuleClients, "flapping-node", "%s: the check of %s flaps, and it gets clients before its wait has ended", a.Client, node)
		}
	}
}

// mustBeOut reports whether the cluster knows enough to keep a client from a host.
func mustBeOut(h Host, c Client, ready, others int) bool {
	switch i := h.Services[c.Service]; {
	case !h.Heard || ready == 0:
		return false
	case !h.serves(c):
		return true
	case i.State == Sick:
		return h.Observes || i.Told && ready >= others
	default:
		return i.State == Dead || i.State == NeverWorked || i.State == Closed
	}
}

// working reports whether a node works for a client, and Roster has placed the service there.
func (c *checker) working(client Client, node string) bool {
	h := c.look.Hosts[node]
	return c.look.offers(client, node) && h.Heard && !h.Observes
}

func (c *checker) anyWorks(client Client) bool {
	return c.anyHost(client, func(node string, _ Host) bool { return c.working(client, node) })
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

// whyNoTarget returns the cause for which a path offers no node, or "" if the manual allows it.
func (c *checker) whyNoTarget(a Attempt) string {
	wrongCheck := func(_ string, h Host) bool { return h.Services[a.Service].WrongCheck }
	servedBefore := func(node string, _ Host) bool { return c.before.offers(a.Client, node) } // a path may be one observation late
	switch {
	case a.NoName && c.h.OldSchema:
		return ""
	case a.NoName && a.Region != "" && !c.lacksName(Client{a.Service, a.Store, a.Path, ""}):
		return "no-name/region"
	case !c.anyWorks(a.Client), !c.anyHost(a.Client, servedBefore):
		return c.whyNoNode(a)
	case !c.anyUsable(a.Client):
		return ""
	case a.NoName:
		return "no-name"
	case c.anyHost(a.Client, wrongCheck):
		return "wrong-check-closes-all/" + string(a.Path)
	case c.anyHost(a.Client, func(_ string, h Host) bool { return h.Claim == "proxy" }):
		return "left-out-for-one-claim/" + string(a.Path)
	}
	return "left-out/" + string(a.Path)
}

// whyNoNode names what may have hidden from Roster that some users have no node.
func (c *checker) whyNoNode(a Attempt) string {
	observes := func(_ string, h Host) bool { return h.Observes && h.Services[a.Service].Wants == Serving }
	switch {
	case c.anyHost(Client{}, observes):
		return "no-node/observer-counts"
	case c.inForce[a.Service] == 0:
		return "no-node/floor-not-reached"
	case a.Store != "" && len(c.h.Stores) > 1:
		return "no-node/of-one-store"
	}
	return "no-node"
}

func (c *checker) lacksName(client Client) bool {
	return slices.ContainsFunc(c.look.Attempts, func(a Attempt) bool { return a.Client == client && a.NoName })
}

// anyUsable is like anyWorks, but without the nodes that need a PROXY header which the path may not send.
func (c *checker) anyUsable(client Client) bool {
	return c.anyHost(client, func(node string, _ Host) bool {
		return c.working(client, node) && !c.lacksHeader(client.Path, node)
	})
}

// lacksHeader reports whether a node needs a PROXY header that a path does not send. A path learns
// late that a node no longer needs one.
func (c *checker) lacksHeader(path Path, node string) bool {
	return (path == DNS || path == Nginx) && c.now.Sub(c.header[node]) <= slowestPath
}

// whyFails returns the cause for which a path offers a node that fails, or "" if the manual allows it.
func (c *checker) whyFails(a Attempt, node string) string {
	h := c.look.Hosts[node]
	i := h.Services[a.Service]
	switch {
	case !h.serves(a.Client):
		return "other-store"
	case i.State == Silent, i.State == Refused, !h.Heard, c.anyWorks(a.Client) && !c.anyUsable(a.Client):
		return ""
	case i.State == Sick:
		return c.whySickGetsClients(a, node)
	case !c.anyWorks(a.Client):
		return c.whyNoNode(a)
	}
	return string(i.State) + c.failsOpen(a) + "/" + string(a.Path)
}

// failsOpen names the doubt that may have opened a node, if there is one.
func (c *checker) failsOpen(a Attempt) string {
	ready, _ := c.look.count(a.Client)
	wanted := 0
	for _, h := range c.look.Hosts {
		if h.serves(a.Client) && h.Services[a.Service].Wants == Serving {
			wanted++
		}
	}
	if c.look.SafeMode || 2*ready < wanted {
		return "/fails-open"
	}
	return ""
}

func (c *checker) whySickGetsClients(a Attempt, node string) string {
	h := c.look.Hosts[node]
	ready, others := c.look.count(a.Client)
	neverWorked := c.anyHost(a.Client, func(_ string, h Host) bool { return h.Services[a.Service].State == NeverWorked })
	switch started := c.uncheckedSince(node, a.Service); {
	case h.Observes:
		return "sick/only-observes"
	case h.Services[a.Service].NeverPassed:
		return ""
	case started != "":
		return "sick/unchecked-after-" + started
	case h.Services[a.Service].Wants == Draining:
		return "sick/drain-opens-the-gate"
	case c.look.SafeMode:
		return "sick/in-safe-mode"
	case ready < others:
		return "sick/half-is-tipped"
	case neverWorked:
		return "sick/failed-start-counts"
	}
	return "sick/" + string(a.Path)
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
