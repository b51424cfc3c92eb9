package status

import (
	"slices"

	"roster/internal/evidence"
	"roster/internal/explain"
	"roster/internal/slice"
	"roster/proto/enum"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/server/status/problems"
)

// A verifier tests each node and each balancer, so one fault fails many tests. This file links them to one cause.

// explainFailedTest links the failure of a verifier to what else is known about it.
func (t *sources) explainFailedTest(p *problem) {
	via, nodes := p.Cause.GetArgs()["via"], explain.Nodes(p.Cause)
	p.Follows(balancerOf(via)...)
	if onTrial := t.onTrialFor(p.Cause); len(onTrial) > 0 {
		p.Effects = present(reasons.New(reasons.EffectNone))
		p.Follows(slices.Concat(lossOfNode(onTrial...), stoppedAt(onTrial...), sickInDrain(onTrial...), failedTrialOn(onTrial...))...)
		if via == "" {
			p.Is(failedTrialOn(onTrial...)...)
		}
		return
	}
	if via != "" {
		p.Follows(t.causesBehindBalancer(p.Cause)...)
		return
	}
	p.Is(failedTestOn(nodes...)...)
	for _, service := range explain.Services(p.Cause) {
		p.Follows(t.lossesOf(service, nodes...)...)
	}
	if !slices.ContainsFunc(explain.Services(p.Cause), t.passesSomewhere) { // a drain would not help
		p.Cause.Args["everywhere"] = reasons.Flag(true)
	}
}

// causesBehindBalancer returns the problems of nodes that explain a failed test through a balancer. It returns nil if
// they do not explain the failure of some service, since the balancer may be at fault then.
func (t *sources) causesBehindBalancer(failure *v1.Reason) (all []problems.Key) {
	for _, service := range explain.Services(failure) {
		var causes []problems.Key
		if t.ready(service) == 0 {
			causes = slices.Concat(lossOfService(service), floorOfService(service))
		}
		for _, id := range nodesThatFailToo(t.verifierOf(failure), service, failure.GetArgs()["step"]) {
			causes = slices.Concat(causes, t.lossesOf(service, id), failedTestOn(id))
		}
		if len(causes) == 0 {
			return nil
		}
		all = append(all, causes...)
	}
	return all
}

// nodesThatFailToo returns the nodes whose own test of a service has failed at a step in the last round. If no node
// has passed, any step counts.
func nodesThatFailToo(v *v1.Verifier, service, step string) (ids []string) {
	nonePasses := !evidence.AnyPathOf(v, service, passesOnNode)
	for _, p := range v.GetPaths() {
		last := p.GetLast()
		failsOnNode := last.GetNode() != "" && last.GetService() == service && last.GetOutcome() == evidence.Failed
		if !failsOnNode || !nonePasses && enum.Word(last.GetStep()) != step {
			continue
		}
		if evidence.OwnerFails(v, p) {
			ids = append(ids, p.GetOwnerNode())
		} else {
			ids = append(ids, last.GetNode())
		}
	}
	return ids
}

func passesOnNode(p *v1.VerifyPath) bool {
	return p.GetLast().GetNode() != "" && p.GetLast().GetOutcome() == evidence.Passed
}

// lossesOf returns the losses that have taken a service from one of some nodes.
func (t *sources) lossesOf(service string, nodes ...string) (all []problems.Key) {
	for _, l := range t.losses {
		if slices.ContainsFunc(nodes, func(id string) bool { return slices.Contains(l.services[id], service) }) {
			all = append(all, l.key)
		}
	}
	return all
}

func (t *sources) verifierOf(failure *v1.Reason) *v1.Verifier {
	return slice.Find(t.in.State.Verifiers(), (*v1.Verifier).GetName, failure.GetArgs()["verifier"])
}

// passesSomewhere reports whether a service has a ready node on which no verifier's test fails.
func (t *sources) passesSomewhere(service string) bool {
	return slices.ContainsFunc(t.s.GetServices()[service].GetNodes(), func(id string) bool {
		return !slices.ContainsFunc(t.f.outside.faults, func(r *v1.Reason) bool {
			return explain.Is(r, reasons.VerifyFails) && slices.Contains(explain.Services(r), service) && slices.Contains(explain.Nodes(r), id)
		})
	})
}
