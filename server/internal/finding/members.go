package finding

import (
	"slices"

	"roster/internal/slice"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

func notRunning(r *v1.Reason) bool { return is(reasons.MemberSilent)(r) && r.GetArgs()["runs"] == "" }

// members returns the finding of silentMembers. If there is a leader, and all those members are on the
// hosts of nodes that are down, it leaves them to that loss.
func (g *grouping) members() []*v1.Finding {
	down := nodesOf(slice.Find(g.Sentences, (*v1.Reason).GetCode, reasons.NodeDown))
	apart := func(r *v1.Reason) bool {
		return is(reasons.NoLeader)(r) || notRunning(r) && !slices.Contains(down, g.hostOf(r))
	}
	if !slices.ContainsFunc(g.Sentences, apart) {
		return nil
	}
	return []*v1.Finding{g.silentMembers()}
}

// hostOf returns the node on the host of a silent member, or else the member's name.
func (g *grouping) hostOf(silent *v1.Reason) string {
	name := silent.GetArgs()["member"]
	id := slice.Find(g.Status.GetMembers(), (*v1.StatusMember).GetName, name).GetId()
	for _, n := range g.Status.GetNodes() {
		if slices.Contains(g.Node(n.GetId()).GetHostMembers(), id) {
			return n.GetId()
		}
	}
	return name
}

// silentMembers returns the finding about members that do not run, and about the lack of a leader, or nil.
func (g *grouping) silentMembers() *v1.Finding {
	silent := g.take(notRunning)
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
		return f
	}
	f.Cause = reasons.New(reasons.MembersSilent, "members", reasons.List(values(silent, "member")), "addresses", reasons.List(values(silent, "address")))
	f.Actions = slices.Concat(list(noLeader), silent[0].GetDetails(), f.GetActions())
	f.Fix = run("systemctl start roster-server", "on", reasons.List(sorted(slice.Map(silent, g.hostOf))), "host", "true")
	return f
}
