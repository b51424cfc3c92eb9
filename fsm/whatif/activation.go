package whatif

import (
	"slices"

	"roster/internal/mail/background"
	"roster/internal/node"
	"roster/internal/slice"
	v1 "roster/proto/roster/v1"
)

// Activation has the stops after a node's activation to which the topology has not agreed.
type Activation struct {
	// Ends has the services that no other node would serve from the same store.
	Ends []string
	// Unplaced has all services that would stop, if no pool takes the node. The topology may have forgotten it.
	Unplaced []string
}

// Activate says what Roster would stop on a node if its agent were activated now.
func (c *Cluster) Activate(id string) (a Activation) {
	n := slice.Find(c.Nodes, (*v1.Node).GetId, id)
	if n == nil || c.Topology == nil {
		return a
	}
	then := c.editNodes(map[string]bool{id: true}, func(n *v1.Node) { n.Mode = v1.AgentMode_AGENT_MODE_ACT })
	target, err := then.place(c.Topology)
	if err != nil {
		return a // nothing can be placed, so nothing is moved
	}
	slots := target.Wanted(c.Topology)
	hasClients := func(service string) bool { return !background.Is(node.Claim(n, service)) }
	stopped := slice.Filter(slice.Map(stops(n, slots[id], target.StandInServices()[id]), (*v1.Assignment).GetService), hasClients)
	a.Ends = slice.Filter(stopped, func(service string) bool {
		return !slices.ContainsFunc(c.Nodes, func(other *v1.Node) bool {
			return slots[other.GetId()][service] != "" && storeKey(other, service) == storeKey(n, service)
		})
	})
	for service := range slots[id] {
		if hasClients(service) {
			return a
		}
	}
	a.Unplaced = stopped
	return a
}

func storeKey(n *v1.Node, service string) string {
	return node.StoreKey(n.GetId(), node.Store(n, service))
}
