package health

import (
	"slices"

	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

// TaskHolders has the stores of the nodes that have a task assigned, by service.
type TaskHolders map[string][]string

// HoldersOfTasks finds them among all nodes. A daemon that always sends from a shared queue holds it too.
func HoldersOfTasks(nodes []*v1.Node) TaskHolders {
	all := TaskHolders{}
	for _, n := range nodes {
		for _, a := range n.GetAssignments() {
			c := node.Claim(n, a.GetService())
			holds := a.GetPool() != "" && (c.GetTask() || c.GetAlwaysOn() && !c.GetLocalQueue())
			if holds && !slices.Contains(all[c.GetName()], c.GetStorage()) {
				all[c.GetName()] = append(all[c.GetName()], c.GetStorage())
			}
		}
	}
	return all
}

// PlacedTasks returns the tasks of a node that are assigned to a node of its store. It runs those
// only if it has them itself. holders is called only for a node with tasks.
func PlacedTasks(n *v1.Node, holders func() TaskHolders) (placed []string) {
	for _, c := range n.GetClaims().GetServices() {
		same := func(store string) bool {
			if store == node.Local {
				return c.GetStorage() == node.Local
			}
			return node.MayBeSameStore(store, c.GetStorage())
		}
		if c.GetTask() && slices.ContainsFunc(holders()[c.GetName()], same) {
			placed = append(placed, c.GetName())
		}
	}
	return placed
}
