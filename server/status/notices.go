package status

import (
	"slices"

	"roster/internal/diagnosis"
	"roster/internal/explain"
	"roster/internal/health"
	"roster/internal/mail/taskreload"
	"roster/internal/node"
	"roster/internal/slice"
	"roster/internal/users/usergroup"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/server/status/problems"
)

// notices returns what the agents warn of, and what they cannot observe.
func (t *sources) notices() []*problem {
	all := slice.Map(slices.Concat(slice.Map(slice.Filter(t.f.nodes, node.Live), node.Notices)...), t.notice)
	// A refused reload keeps all running nodes from taking a lost task. So its fix is the next step of that loss.
	refused := slice.Filter(all, func(p *problem) bool { return slices.Contains(p.From, lossOfTask) })
	if len(refused) > 0 {
		why := reasons.Merged(slice.Map(refused, func(p *problem) *v1.Reason { return p.Shown }))[0]
		_, fix := reasons.CutFix(why)
		refused[0].Adds = problems.Addition{Actions: present(why), Next: always(fix), Rank: rankReload}
	}
	return problems.Limited(all)
}

// unsafeNotices has the effects of the notices about an unsafe state. These count also on a node that only observes.
var unsafeNotices = map[string]string{
	usergroup.WarnUnsafeWrites:     reasons.EffectMailAtRisk,
	usergroup.WarnPasswordReadable: reasons.EffectExposed,
	usergroup.WarnPortsOpen:        reasons.EffectExposed,
	health.RecoveryAdmin:           reasons.EffectExposed,
	health.SecretReadable:          reasons.EffectExposed,
}

func (t *sources) notice(notice node.Notice) *problem {
	n := t.in.State.Node(notice.Node)
	effect, isUnsafe := unsafeNotices[notice.GetCode()]
	p := faultIf(isUnsafe || notice.MayHideFailure() && !node.Observes(n), notice.Reason())
	p.Planned, p.Priority = t.f.away[notice.Node], late
	p.Shown = reasons.OfNotice(notice.Notice, "", reasons.List(notice.Services))
	p.Shown.Args["nodes"] = notice.Node
	p.Alike = problems.Except(p.Shown, "nodes")
	switch {
	case isUnsafe:
		p.Effects = present(reasons.New(effect))
	case p.Cause.GetArgs()["what"] == "health":
		same := explain.Fault(n, diagnosis.OfNotice(notice.Notice))
		p.Alike = "health " + same
		p.Follows(lossWithFault(notice.Node + " " + same)...)
	case explain.Flaps(p.Cause):
		p.Follows(lossOfNode(notice.Node)...)
	case notice.GetCode() == taskreload.Fails:
		p.Priority = early
		p.Follows(lossOfTask)
	}
	return p
}
