package record

import (
	"slices"

	v1 "roster/proto/roster/v1"
)

// TaskHolders has the stores of the nodes that have a task assigned, by service.
type TaskHolders map[string][]string

// HoldersOfTasks finds them among all nodes. A daemon that always sends from a shared queue holds it too.
func HoldersOfTasks(nodes []*v1.Node) TaskHolders {
	all := TaskHolders{}
	for _, n := range nodes {
		for _, a := range n.GetAssignments() {
			c := Claim(n, a.GetService())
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
			return store == c.GetStorage() || store != Local && (store == "" || c.GetStorage() == "")
		}
		if c.GetTask() && slices.ContainsFunc(holders()[c.GetName()], same) {
			placed = append(placed, c.GetName())
		}
	}
	return placed
}

// stalwart is the name of that software in claims and reports.
const stalwart = "stalwart"

// HasStalwart reports whether a daemon of a node is a Stalwart, whichever driver runs it.
func HasStalwart(n *v1.Node) bool {
	return slices.ContainsFunc(n.GetClaims().GetServices(), func(c *v1.ServiceClaim) bool { return c.GetDriver() == stalwart }) ||
		slices.ContainsFunc(n.GetDaemons(), func(d *v1.DaemonReport) bool { return d.GetSoftware() == stalwart })
}

// GoesOnSending reports whether a node takes mail from a shared queue even when it is drained. The
// agent neither stops a Stalwart with the driver external, nor changes its role.
func GoesOnSending(n *v1.Node) bool {
	return Live(n) && slices.ContainsFunc(n.GetDaemons(), func(d *v1.DaemonReport) bool {
		return d.GetSoftware() == stalwart && d.GetRunning() && slices.ContainsFunc(n.GetClaims().GetServices(), func(c *v1.ServiceClaim) bool {
			shared := c.GetStorage() != "" && c.GetStorage() != Local || c.GetAlwaysOn() && !c.GetLocalQueue()
			return c.GetDaemon() == d.GetName() && c.GetDriver() == "external" && shared
		})
	})
}
