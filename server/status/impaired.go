package status

import (
	"slices"

	"roster/internal/diagnosis"
	"roster/internal/explain"
	"roster/internal/health"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/server/status/problems"
)

// ownSources has the signals that leave a service ready, and that have their own sources.
var ownSources = []string{health.Certificate, health.Sender, health.Guard}

// impairedServices returns the ready services that any other signal impairs. So a new signal shows in
// status without a source of its own. The function failing has the services that are not ready.
func (t *sources) impairedServices() (all []*problem) {
	for n, a := range health.Assigned(t.f.nodes) {
		h := health.Of(n, a.GetService())
		if h.Grade >= health.Unsteady && node.CountsForFloor(n, a.GetService()) && !slices.Contains(ownSources, h.Cause) {
			p := fault(health.Why(n, a.GetService()))
			p.Effects = t.onlyOfClients(p.Effects)
			if h.Grade == health.Unsteady {
				p.Effects = present(t.effectOfUnsteady(n, a.GetService()))
			}
			p.Alike = h.Cause + " " + explain.Fault(n, diagnosis.Quoted(p.Cause))
			all = append(all, p)
		}
	}
	return problems.Limited(all)
}

// effectOfUnsteady says what users notice between the failures of a service. Each failure has its own effect.
func (t *sources) effectOfUnsteady(n *v1.Node, service string) *v1.Reason {
	if t.f.traffic.GetsClients(n, service) {
		return reasons.New(reasons.EffectNone)
	}
	return reasons.New(reasons.EffectServed, "services", service)
}

// hasSickService reports whether an assigned service of a live node is sick.
func hasSickService(n *v1.Node) bool {
	return node.Live(n) && slices.ContainsFunc(n.GetAssignments(), func(a *v1.Assignment) bool { return health.Of(n, a.GetService()).Sick })
}

// failingFor returns the services of a node, assigned or not, for which a signal is false.
func failingFor(n *v1.Node, signal string) (services []string) {
	for _, r := range n.GetReports() {
		if slice.Find(health.Describe(n, r.GetService()).GetSignals(), (*v1.Signal).GetName, signal).GetValue() == health.False {
			services = append(services, r.GetService())
		}
	}
	return services
}
