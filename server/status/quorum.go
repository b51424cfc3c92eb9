package status

import (
	"slices"

	"roster/fsm/whatif"
	"roster/internal/slice"
	"roster/proto/duration"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
	"roster/server/status/problems"
)

// silent returns the members that do not answer, and are not away for planned work.
func (t *sources) silent() []*v1.StatusMember {
	return slices.DeleteFunc(membersIn(t.s, v1.MemberState_MEMBER_STATE_SILENT), (*v1.StatusMember).GetPlannedOutage)
}

// runs reports whether a silent member answers at its API address, so that only its Raft port is not reached.
func (t *sources) runs(m *v1.StatusMember) bool { return t.in.Runs != nil && t.in.Runs(m.GetId()) }

// missingMembers returns the lack of a leader, and the members that do not answer.
func (t *sources) missingMembers() []*problem {
	all, answering := present(t.stoppedMembers()), nameOf(t.s, t.in.AnsweredBy)
	if t.in.Leader == "" {
		p := action(reasons.New(reasons.NoLeader, "users", reasons.Flag(t.f.users.BootNeedsLeader)))
		p.Severity, p.Effects, p.Fix.Command = problems.NoQuorum, present(reasons.New(reasons.EffectUnknown)), run(listMembers)
		all = append(all, p.Is(noLeader).Follows(silentMembers))
	}
	if t.in.Leader == "" || t.in.Stale {
		p := note(reasons.New(reasons.StatusOld, "member", answering))
		p.NoFinding = true // the first line of a status says so
		all = append(all, p)
	}
	if t.in.Leader == "" && len(t.in.State.Members()) == 0 {
		all = append(all, action(reasons.New(reasons.MemberStarted, "member", answering)).Follows(noLeader))
	}
	return append(all, slice.Map(t.silent(), t.silentMember)...)
}

func (t *sources) silentMember(m *v1.StatusMember) *problem {
	lasting := ""
	if m.GetSilentDuration() != nil {
		lasting = duration.Seconds(m.GetSilentDuration().AsDuration())
	}
	r := reasons.New(reasons.MemberSilent, "member", t.nameOf(m), "address", t.addressOf(m), "duration", lasting,
		"without_vote", reasons.Flag(!m.GetVoter()), "runs", reasons.Flag(t.runs(m)))
	if len(t.silent()) == 1 {
		reasons.With(r, t.quorumAtRisk())
	}
	if t.runs(m) { // a new member with a wrong address never gets a vote
		return fault(r)
	}
	p := faultIf(m.GetVoter(), r)
	p.Adds.Actions = r.GetDetails()
	return p.Follows(silentMembers)
}

// stoppedMembers returns one problem for all members that do not run, or nil. If there is a leader, and all
// are on the hosts of nodes that are down, it follows from that loss.
func (t *sources) stoppedMembers() *problem {
	stopped := slices.DeleteFunc(t.silent(), t.runs)
	if len(stopped) == 0 {
		return nil
	}
	hosts := slice.Map(stopped, t.hostOf)
	addresses := slice.Filter(slice.Map(stopped, t.addressOf), func(address string) bool { return address != "" })
	p := action(reasons.New(reasons.MembersSilent, "members", sortedList(slice.Map(stopped, t.nameOf)), "addresses", sortedList(addresses)))
	p.Severity, p.Priority, p.NoSentence = problems.Warning, early, true
	p.Effects = present(reasons.New(reasons.EffectNone))
	p.Fix.Step = run("systemctl start roster-server", "on", sortedList(hosts), "host", "true")
	if t.in.Dev {
		p.Fix.Step = runDev("revive", slice.Map(stopped, t.nameOf))
	}
	hostRuns := func(host string) bool { return !t.f.isLost(t.in.State.Node(host)) }
	if t.in.Leader == "" {
		p.Effects = present(reasons.New(reasons.EffectUnknown))
	} else if !slices.ContainsFunc(hosts, hostRuns) {
		p.Follows(downNodes)
	}
	return p.Is(silentMembers)
}

// hostOf returns the node on the host of a member, or else the member's name.
func (t *sources) hostOf(m *v1.StatusMember) string {
	for _, n := range t.f.nodes {
		if slices.Contains(n.GetHostMembers(), m.GetId()) {
			return n.GetId()
		}
	}
	return t.nameOf(m)
}

// canAct reports whether there is a leader. Without one, no source gives a time for Roster's next step.
func (t *sources) canAct() bool { return t.in.Leader != "" }

// quorumAtRisk says that the next failure would lose the quorum, or returns nil.
func (t *sources) quorumAtRisk() *v1.Reason {
	voters := slice.Filter(t.s.GetMembers(), (*v1.StatusMember).GetVoter)
	answering := len(slice.Filter(voters, func(m *v1.StatusMember) bool { return whatif.Available(m.GetState()) }))
	if t.in.Leader == "" || !voteMissing(t.s) || answering != len(voters)/2+1 {
		return nil
	}
	return reasons.New(reasons.QuorumAtRisk, "answering", reasons.Number(answering), "voters", reasons.Number(len(voters)))
}

// quorum says why there is no leader, or that the quorum is at risk.
func (t *sources) quorum() []*problem {
	if risk := t.quorumAtRisk(); risk != nil && len(t.silent()) != 1 { // otherwise it is a detail of that member
		return present(action(risk).Follows(silentMembers, memberBehind))
	}
	if t.in.Leader != "" {
		return nil
	}
	voters := slice.Filter(t.s.GetMembers(), (*v1.StatusMember).GetVoter)
	unasked := slices.ContainsFunc(voters, func(m *v1.StatusMember) bool { return m.GetState() == v1.MemberState_MEMBER_STATE_UNSPECIFIED })
	if len(t.silent()) == 0 && !unasked && len(voters) > 0 {
		return present(action(reasons.New(reasons.LeaderMissing, "member", nameOf(t.s, t.in.AnsweredBy))).Follows(noLeader))
	}
	return present(note(reasons.New(reasons.MembersNeeded, "voters", reasons.NumberOrEmpty(len(voters)))).Follows(noLeader))
}
