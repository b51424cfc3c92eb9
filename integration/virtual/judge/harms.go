package judge

import "slices"

// This file finds which clients fail, and where. It uses the weights that they really get.

// negligible is a share that only rounding has left.
const negligible = 1e-9

// harm is a share of the clients of one attempt that fail for one reason.
type harm struct {
	kind harmKind
	// node is the one at which they fail. Only some kinds have one.
	node  string
	share float64
}

type harmKind int

const (
	// failingNode means that they are sent to a node that does not work.
	failingNode harmKind = iota
	// noNode means that their path offers no node.
	noNode
	// failedLogin means that they reach a Dovecot, and the node of their mailbox does not let them in.
	failedLogin
	// overloaded means that they are sent to nodes that work, and have no capacity left.
	overloaded
)

// ShareOf returns the share of the clients of a service and store that a node gets, as the mean of all paths.
func (o *Observation) ShareOf(node, service string) float64 {
	sum, paths := 0.0, 0
	for _, a := range o.Attempts {
		if a.Service == service && a.Region == "" && o.Hosts[node].serves(a.Client) {
			sum += a.share(node)
			paths++
		}
	}
	return sum / float64(max(1, paths))
}

// share returns the share of the clients that a path sends to a node.
func (a Attempt) share(node string) float64 {
	if !slices.Contains(a.Targets, node) {
		return 0
	}
	sum := 0
	for _, target := range a.Targets {
		sum += a.weight(target)
	}
	return float64(a.weight(node)) / float64(sum)
}

// weight returns the weight of a target. Without weights, all are equal.
func (a Attempt) weight(node string) int { return max(1, a.Weights[node]) }

func (c *checker) harms(a Attempt) (all []harm) {
	if len(a.Targets) == 0 {
		return []harm{{kind: noNode, share: 1}}
	}
	surplus, logins := 0.0, map[string]float64{}
	for _, node := range a.Targets {
		share := a.share(node)
		switch {
		case c.passesLoginsOn(a.Client, node):
			c.addFailedLogins(logins, a.Store, node, share)
		case !c.look.works(a.Client, node):
			all = append(all, harm{failingNode, node, share})
		case a.Region == "": // the load of one region is not known
			surplus += max(0, share-c.look.carries(a.Client, node))
		}
	}
	for _, owner := range sortedKeys(logins) {
		all = append(all, harm{failedLogin, owner, logins[owner]})
	}
	if surplus > negligible {
		all = append(all, harm{kind: overloaded, share: surplus})
	}
	return all
}

// carries returns the share of a client's load for which a node has the capacity.
func (o *Observation) carries(c Client, node string) float64 {
	if o.Load == 0 || c.Service != "imap" {
		return 1
	}
	return float64(o.Hosts[node].Capacity) / float64(o.Load)
}

// passesLoginsOn reports whether a node greets clients, and passes each to the node of its user. It
// needs no store for that.
func (c *checker) passesLoginsOn(client Client, node string) bool {
	h := c.look.Hosts[node]
	i := h.Services[client.Service]
	greets := i.State == Works || i.State == Sick && !i.Hangs
	return client.Service == "imap" && h.Dovecot.Grouped && h.serves(client) && greets
}

// addFailedLogins adds the logins that fail among the share of clients that enter at a node. The key of
// shares is the node that they lack.
func (c *checker) addFailedLogins(shares map[string]float64, store, entry string, share float64) {
	users := 0
	for _, u := range c.look.Users {
		if u.Store == store {
			users++
		}
	}
	for _, u := range c.look.Users {
		stop, stops := u.Stops[entry]
		if !stops || stop.Waits && !c.timesOut(u) {
			continue
		}
		lacked := stop.Node
		if owner, known := c.owners[account{u.Store, u.Name}]; known && c.look.works(Client{Service: "imap"}, lacked) {
			lacked = owner // the route ends at a node that works, since the user has no owner now
		}
		if !c.look.Hosts[entry].Heard {
			lacked = entry // it cannot get new routes
		}
		shares[lacked] += share / float64(users)
	}
}
