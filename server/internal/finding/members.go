package finding

import (
	"slices"

	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// members returns the finding about members that do not run, and about the lack of a leader.
func (g *grouping) members() []*v1.Finding {
	silent := g.take(is(reasons.MemberSilent), func(r *v1.Reason) bool { return r.GetArgs()["runs"] == "" })
	noLeader := g.first(is(reasons.NoLeader))
	if len(silent) == 0 && noLeader == nil {
		return nil
	}
	g.take(is(reasons.MembersNeeded))
	f := &v1.Finding{Effects: list(reasons.New(reasons.EffectNone)), Actions: g.take(is(reasons.QuorumAtRisk, reasons.LeaderMissing, reasons.MemberStarted))}
	if noLeader != nil {
		f.Effects = list(reasons.New(reasons.EffectUnknown))
	}
	if len(silent) == 0 {
		f.Cause, f.Fix = noLeader, run("roster member list")
		return []*v1.Finding{f}
	}
	names := reasons.List(values(silent, "member"))
	f.Cause = reasons.New(reasons.MembersSilent, "members", names, "addresses", reasons.List(values(silent, "address")))
	f.Actions = slices.Concat(list(noLeader), silent[0].GetDetails(), f.GetActions())
	f.Fix = run("systemctl start roster-server", "on", names, "host", "true")
	return []*v1.Finding{f}
}
