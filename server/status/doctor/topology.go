package doctor

import (
	"slices"

	"roster/internal/health"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// survive is open if clients depend on one node, zone or region, or if the topology's `survives` is not kept.
func survive(in Input) *v1.ChecklistItem {
	if in.State.Effective() == nil {
		return openIf(step{command: "roster topology import -f mail.yaml && roster topology apply -f mail.yaml"}, reasons.New(reasons.TopologyMissing))
	}
	survival, next := in.Status.GetSurvival(), run("survive", "roster survive")
	if survival == nil {
		return openIf(step{command: "roster doctor"}, reasons.New(reasons.SurvivalUnknown))
	}
	return openIf(next, slices.Concat(survival.GetHarmful(), survival.GetUnkept())...)
}

// spares is open if a spare may not be able to take over.
func spares(in Input) *v1.ChecklistItem {
	if len(in.Status.GetSpares()) == 0 {
		return doesNotApply()
	}
	var untested []string
	example := ""
	for _, spare := range in.Status.GetSpares() {
		n := in.State.Node(spare.GetNode())
		if i := slices.IndexFunc(spare.GetServices(), func(h *v1.ServiceHealth) bool { return !hasWorked(n, h) }); i >= 0 {
			untested, example = append(untested, spare.GetNode()), spare.GetServices()[i].GetService()
		}
	}
	if len(untested) == 0 {
		return isClosed(nil)
	}
	next := run("agent", "roster agent check")
	if serving := in.Status.GetServices()[example].GetNodes(); len(serving) > 0 {
		id := serving[0]
		next = step{reasons.New(reasons.ItemStep, "step", "spare", "node", id), "roster node drain " + id + " --wait && roster node undrain " + id}
	}
	return openIf(next, reasons.New(reasons.SparesUntested, "nodes", reasons.List(untested)))
}

// hasWorked reports whether the check of a spare passes. Most checks need a running daemon, so it is enough
// that the check has passed with its present config.
func hasWorked(n *v1.Node, h *v1.ServiceHealth) bool {
	if h.GetUnproven() || health.GradeOf(h.GetGrade()) >= health.Unsteady {
		return false
	}
	checks := slice.Filter(node.Report(n, h.GetService()).GetSignals(), node.OfWorks)
	neverPassed := func(s *v1.Signal) bool { return !s.GetPassed() }
	return h.GetKnownToWork() || len(checks) > 0 && !slices.ContainsFunc(checks, neverPassed)
}

// senders is open if Roster cannot test SPF for the nodes that send mail themselves.
func senders(in Input) *v1.ChecklistItem {
	const outbound = "smtp-outbound"
	sendsItself := func(n *v1.Node) bool { return node.Claim(n, outbound) != nil && node.Sender(n).GetRelayHost() == "" }
	if in.Status.GetServices()[outbound] == nil || !slices.ContainsFunc(in.State.Nodes(), sendsItself) {
		return doesNotApply()
	}
	if len(slice.Find(in.State.Effective().GetServices(), (*v1.Service).GetName, outbound).GetDomains()) > 0 {
		return isClosed(nil)
	}
	return openIf(run("domains", "roster topology apply -f FILE"), reasons.New(reasons.SenderDomainsUnset))
}
