package status

import (
	"cmp"
	"slices"
	"time"

	"roster/fsm"
	"roster/fsm/whatif"
	"roster/internal/slice"
	"roster/proto/duration"
	"roster/proto/reasons"
	peerv1 "roster/proto/roster/peer/v1"
	v1 "roster/proto/roster/v1"
)

// keepsLeading is how long a majority must fail to reach the leader before the status
// reports that no member took over. The leader tries to hand over after five seconds.
const keepsLeading = 10 * time.Second

// membersIn returns the members in a state.
func membersIn(s *v1.Status, state v1.MemberState) []*v1.StatusMember {
	return slice.Filter(s.GetMembers(), func(m *v1.StatusMember) bool { return m.GetState() == state })
}

// voteMissing reports whether any voter is unavailable.
func voteMissing(s *v1.Status) bool {
	return slices.ContainsFunc(s.GetMembers(), func(m *v1.StatusMember) bool { return m.GetVoter() && !whatif.Available(m.GetState()) })
}

// unreached returns the rows of members that run, but that others cannot reach.
func unreached(s *v1.Status) []*v1.StatusMember {
	return slice.Filter(s.GetMembers(), func(m *v1.StatusMember) bool {
		// Raft shows that the leader is running, even if its API does not answer.
		runs := m.GetState() != v1.MemberState_MEMBER_STATE_UNSPECIFIED || m.GetLeader()
		return runs && m.GetState() != v1.MemberState_MEMBER_STATE_SILENT && len(m.GetUnreachedBy()) > 0
	})
}

// runsUnheard reports whether a member runs, but the leader does not reach its Raft port. A
// new member with a wrong address never gets a vote, so voteMissing does not cover it. One that
// returns from planned work runs for a moment before it is heard.
func runsUnheard(s *v1.Status, in Input) bool {
	return in.Runs != nil && slices.ContainsFunc(membersIn(s, v1.MemberState_MEMBER_STATE_SILENT), func(m *v1.StatusMember) bool {
		return !m.GetPlannedOutage() && in.Runs(m.GetId())
	})
}

// addUnreachable reports which members cannot be reached at their addresses, and by which
// others.
func (t *sentenceWriter) addUnreachable() {
	voters := slice.Filter(t.s.GetMembers(), (*v1.StatusMember).GetVoter)
	for _, m := range unreached(t.s) {
		var by []string
		reaching := len(voters)
		for _, u := range m.GetUnreachedBy() {
			by = append(by, nameOf(t.s, u.GetMember()))
			isVoter := slices.ContainsFunc(voters, func(v *v1.StatusMember) bool { return v.GetId() == u.GetMember() })
			if isVoter && u.GetDuration().AsDuration() >= keepsLeading {
				reaching--
			}
		}
		lasting := duration.Seconds(m.GetUnreachedBy()[0].GetDuration().AsDuration())
		t.addNew(reasons.MemberUnreached, "member", nameOf(t.s, m.GetId()), "address", m.GetAddress(), "by", reasons.List(by), "duration", lasting)
		if m.GetLeader() && reaching <= len(voters)/2 {
			t.addNew(reasons.LeaderUnreached, "member", nameOf(t.s, m.GetId()))
		}
	}
}

// addMembers reports which members are missing, and what that means for the cluster.
func (t *sentenceWriter) addMembers() {
	silent := slices.DeleteFunc(membersIn(t.s, v1.MemberState_MEMBER_STATE_SILENT), (*v1.StatusMember).GetPlannedOutage)
	if t.in.Leader == "" {
		t.addNew(reasons.NoLeader, "users", reasons.Flag(t.f.users.BootNeedsLeader))
	}
	if t.in.Leader == "" || t.in.Stale {
		t.addNew(reasons.StatusOld, "member", nameOf(t.s, t.in.AnsweredBy))
	}
	if t.in.Leader == "" && len(t.in.State.Members()) == 0 {
		t.addNew(reasons.MemberStarted, "member", nameOf(t.s, t.in.AnsweredBy))
	}
	for _, m := range silent {
		lasting := ""
		if m.GetSilentDuration() != nil {
			lasting = duration.Seconds(m.GetSilentDuration().AsDuration())
		}
		t.addNew(reasons.MemberSilent, "member", nameOf(t.s, m.GetId()), "address", t.addressOf(m), "duration", lasting, "without_vote", reasons.Flag(!m.GetVoter()),
			"runs", reasons.Flag(t.in.Runs != nil && t.in.Runs(m.GetId())))
	}
	t.addUnreachable()
	for _, m := range membersIn(t.s, v1.MemberState_MEMBER_STATE_BEHIND) {
		t.addNew(reasons.MemberBehind, "member", nameOf(t.s, m.GetId()))
	}
	for _, c := range t.in.Conflicts {
		t.addConflict(c)
	}
	if t.in.Pace.unsteady() {
		t.addNew(reasons.LeaderChanges, t.in.Pace.args()...)
	}
	for _, m := range membersIn(t.s, v1.MemberState_MEMBER_STATE_DIVERGED) {
		t.addNew(reasons.EventCode(fsm.EventMemberDiverged), "name", nameOf(t.s, m.GetId()))
	}
	t.addQuorum(len(silent))
}

// addQuorum reports a quorum that is lost, or that the next failure would lose.
func (t *sentenceWriter) addQuorum(silent int) {
	rows := slice.Filter(t.s.GetMembers(), (*v1.StatusMember).GetVoter)
	voters := len(rows)
	asked := len(slice.Filter(rows, func(m *v1.StatusMember) bool { return m.GetState() != v1.MemberState_MEMBER_STATE_UNSPECIFIED }))
	answering := len(slice.Filter(rows, func(m *v1.StatusMember) bool { return whatif.Available(m.GetState()) }))
	switch {
	case t.in.Leader != "":
		if voteMissing(t.s) && answering == voters/2+1 {
			risk := reasons.New(reasons.QuorumAtRisk, "answering", reasons.Number(answering), "voters", reasons.Number(voters))
			if silent == 1 {
				reasons.With(t.sentences[slices.IndexFunc(t.sentences, func(r *v1.Reason) bool { return r.GetCode() == reasons.MemberSilent })], risk)
			} else {
				t.add(risk)
			}
		}
	case silent == 0 && asked == voters && voters > 0:
		t.addNew(reasons.LeaderMissing, "member", nameOf(t.s, t.in.AnsweredBy))
	default:
		t.addNew(reasons.MembersNeeded, "voters", reasons.NumberOrEmpty(voters))
	}
}

// addConflict reports a refused process and the member that it conflicts with, or a member
// that lost data.
func (t *sentenceWriter) addConflict(c *peerv1.Conflict) {
	name := nameOf(t.s, c.GetMember())
	switch own := t.s.GetEpoch(); {
	case c.GetLostEntries() > 0:
		t.addNew(reasons.MemberLostEntries, "member", name, "entries", reasons.Number(c.GetLostEntries()))
	case c.GetEpoch() == 0:
		address := t.in.State.Member(c.GetMember()).GetRaftAddress()
		t.addNew(reasons.MemberTwice, "member", name, "address", address, "other", c.GetAddress())
	case c.GetEpoch() > own:
		t.addNew(reasons.MemberRestoredBeside, "member", name, "address", c.GetAddress())
	default:
		t.addNew(reasons.MemberOfOldEpoch, "member", name, "address", c.GetAddress())
	}
}

// addressOf returns the address of a member. If the state has no record of the member
// yet, only its Raft address is known.
func (t *sentenceWriter) addressOf(m *v1.StatusMember) string {
	return cmp.Or(slice.Find(t.in.Unrecorded, (*v1.Member).GetId, m.GetId()).GetRaftAddress(), m.GetAddress())
}

// nameOf returns a member's name, or its id if the name is unknown.
func nameOf(s *v1.Status, id string) string {
	return cmp.Or(slice.Find(s.GetMembers(), (*v1.StatusMember).GetId, id).GetName(), id)
}
