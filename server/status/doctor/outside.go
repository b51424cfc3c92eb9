package doctor

import (
	"slices"

	"roster/internal/evidence"
	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

const enableBalancer = "roster endpoint enable haproxy -"

// balancer is open unless clients follow Roster, through a balancer or DNS.
func balancer(in Input) *v1.ChecklistItem {
	if len(in.workingBalancers()) > 0 || in.publishesZone() {
		return isClosed(nil)
	}
	return openIf(run("balancer", enableBalancer), reasons.New(reasons.BalancerMissing))
}

// secondBalancer is open if clients depend on one balancer. Roster cannot see how clients find balancers
// without a shared address, so an operator must accept that.
func secondBalancer(in Input) *v1.ChecklistItem {
	names := slice.Map(in.workingBalancers(), (*v1.Balancer).GetName)
	if len(names) == 0 {
		return doesNotApply()
	}
	var shared []string
	for _, r := range in.State.Renderers() {
		address := r.GetSharedAddress()
		if address == "" || !slices.Contains(names, r.GetName()) {
			continue
		}
		if slices.Contains(shared, address) {
			return isClosed(nil)
		}
		shared = append(shared, address)
	}
	next := run("share", enableBalancer+" --shared-address ADDRESS")
	if len(shared) > 0 {
		next = run("balancer", enableBalancer+" --shared-address "+shared[0])
	}
	if len(names) == 1 {
		return openIf(next, reasons.New(reasons.BalancerAlone, "name", names[0]))
	}
	return openIf(next, reasons.New(reasons.BalancersApart, "names", reasons.List(names)))
}

func (in Input) workingBalancers() []*v1.Balancer {
	return slice.Filter(in.Status.GetBalancers(), func(b *v1.Balancer) bool { return b.GetState() == v1.BalancerState_BALANCER_STATE_WORKS })
}

// publishesZone reports whether the topology has a zone, and a member or a renderer passes it on.
func (in Input) publishesZone() bool {
	serves := func(m *v1.StatusMember) bool { return in.Setups[m.GetId()].GetServesDns() }
	writesFile := func(r *v1.Renderer) bool { return len(r.GetPorts()) == 0 && r.GetFailure() == "" }
	return in.State.Effective().GetDns() != nil &&
		(slices.ContainsFunc(in.Status.GetMembers(), serves) || slices.ContainsFunc(in.State.Renderers(), writesFile))
}

// verifier is open unless test messages arrive again and again, also on the way that clients take.
func verifier(in Input) *v1.ChecklistItem {
	all := in.Status.GetVerifiers()
	if len(all) == 0 {
		const enable = "roster verify enable - -- --user ADDRESS --via HOST"
		return openIf(run("verifier", enable), reasons.New(reasons.VerifierMissing))
	}
	passing := slice.Filter(all, func(v *v1.VerifierStatus) bool { return v.GetOk() && v.GetFailed() == 0 && v.GetDeliveryTime() != nil })
	if len(passing) == 0 {
		return openIf(run("repair", "roster verify list"), reasons.New(reasons.NoMailVerified))
	}
	passesFromOutside := func(p *v1.VerifyPath) bool {
		return p.GetLast().GetVia() != "" && p.GetLast().GetOutcome() == evidence.Passed
	}
	for _, row := range passing {
		if v := slice.Find(in.State.Verifiers(), (*v1.Verifier).GetName, row.GetName()); slices.ContainsFunc(v.GetPaths(), passesFromOutside) {
			return isClosed(nil)
		}
	}
	return openIf(run("via", "roster verify enable -- --user ADDRESS --via HOST"), reasons.New(reasons.PublicUntested))
}
