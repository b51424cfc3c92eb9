package health

import (
	"slices"

	"roster/internal/node"
	v1 "roster/proto/roster/v1"
)

// Health and existence are two questions. This file answers the second, for those who decide what may
// stop. It builds on node.Exists.

// RunsUnassigned returns the services that run on an observing node, and are not in its set yet.
// Before schema 4, members add a service only once it serves.
func RunsUnassigned(n *v1.Node) (services []string) {
	if !node.Observes(n) {
		return nil
	}
	for _, r := range n.GetReports() {
		if node.Exists(r) && node.Assignment(n, r.GetService()) == nil {
			services = append(services, r.GetService())
		}
	}
	return services
}

// Unreported reports whether an observing node has not said yet which of its services run.
func Unreported(n *v1.Node) bool {
	return node.Observes(n) && len(n.GetReports()) == 0 && len(n.GetClaims().GetServices()) > 0
}

// AwaitedByActivation returns the services of an observing node whose clients its agent would turn away
// if it began to act now. It closes the gate of one that waits for its first check, and stops one that is
// not in its set. Before the first report, that may be any service.
func AwaitedByActivation(n *v1.Node) (services []string) {
	if !node.Observes(n) {
		return nil
	}
	unassigned := RunsUnassigned(n)
	for _, c := range n.GetClaims().GetServices() {
		starts := node.Report(n, c.GetName()).GetState() == v1.ServiceState_SERVICE_STATE_STARTING
		if starts || Unreported(n) || slices.Contains(unassigned, c.GetName()) {
			services = append(services, c.GetName())
		}
	}
	return services
}
