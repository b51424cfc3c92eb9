package whatif

import (
	"maps"
	"slices"

	"roster/fsm/placement"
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

// StoppedBy lists the services that Roster would stop on a node if its agent were activated now.
func (c *Cluster) StoppedBy(activated string) []string {
	n, target := c.placeActivated(activated)
	if target == nil {
		return nil
	}
	stopped := stops(n, target.Wanted(c.Topology)[activated], target.StandInServices()[activated])
	return withClients(n, slice.Map(stopped, (*v1.Assignment).GetService))
}

// Activate says which of those stops need the operator's consent.
func (c *Cluster) Activate(id string) (a Activation) {
	stopped := c.StoppedBy(id)
	if len(stopped) == 0 {
		return a
	}
	n, target := c.placeActivated(id)
	slots := target.Wanted(c.Topology)
	a.Ends = slice.Filter(stopped, func(service string) bool {
		return !slices.ContainsFunc(c.Nodes, func(other *v1.Node) bool {
			return slots[other.GetId()][service] != "" && storeKey(other, service) == storeKey(n, service)
		})
	})
	if len(withClients(n, slices.Collect(maps.Keys(slots[id])))) == 0 {
		a.Unplaced = stopped
	}
	return a
}

// placeActivated returns a node, and the target after its activation. Without a target, nothing is moved.
func (c *Cluster) placeActivated(id string) (*v1.Node, *placement.Target) {
	n := slice.Find(c.Nodes, (*v1.Node).GetId, id)
	if n == nil || c.Topology == nil {
		return nil, nil
	}
	then := c.editNodes(map[string]bool{id: true}, func(n *v1.Node) { n.Mode = v1.AgentMode_AGENT_MODE_ACT })
	target, err := then.place(c.Topology)
	if err != nil {
		return nil, nil
	}
	return n, target
}

// withClients leaves out the background tasks, which only move to another node.
func withClients(n *v1.Node, services []string) []string {
	return slice.Filter(services, func(service string) bool { return !background.Is(node.Claim(n, service)) })
}

func storeKey(n *v1.Node, service string) string {
	return node.StoreKey(n.GetId(), node.Store(n, service))
}
