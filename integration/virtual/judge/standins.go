package judge

import "slices"

// A stand-in reaches the mailboxes of the node that it replaces.

// whole is the condition that a store lacks no node for a service.
type whole struct{ service, store string }

// noteWholeStores notes since when no host of each store has had a fault or an order.
func (c *checker) noteWholeStores() {
	for _, a := range c.look.Attempts {
		if a.Store != "" && a.Path == List && !c.lacksANode(a.Client) {
			c.since(whole{a.Service, a.Store})
		}
	}
}

func (c *checker) lacksANode(client Client) bool {
	return c.look.lacksWorkers(client) || c.anyHost(client, func(node string, h Host) bool {
		fails := h.Services[client.Service].Wants != Nothing && !c.look.ready(client, node)
		return fails || h.Faulty || h.Drain != "" || h.Removed || h.Down
	})
}

// standInsReachTheirStore judges the stand-ins that a set starts.
func (c *checker) standInsReachTheirStore(set Fact) {
	for _, service := range set.StandIns {
		store := c.look.Hosts[set.Node].Services[service].Store
		if store == "" || c.wants[set.Node][service] != Nothing {
			continue
		}
		c.tally.Cases[RuleRepair]++
		since, isWhole := c.periods[whole{service, store}]
		anotherLacks := slices.ContainsFunc(c.h.Stores, func(other string) bool {
			return other != store && c.lacksANode(Client{Service: service, Store: other})
		})
		if !isWhole || !anotherLacks {
			continue
		}
		if !c.excused(ground{RecentFault, since}, c.recentFault(c.look.peers(Client{Service: service, Store: store})...), ground{Notice, c.orderedAt}) {
			c.breaks(RuleRepair, "stand-in-of-another-store", "%s stands in for %s on store %s, and only another store lacks a node", set.Node, service, store)
		}
	}
}
