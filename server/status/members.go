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

// unreachable returns the members that others cannot reach at their addresses.
func (t *sources) unreachable() (all []*problem) {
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
		p := fault(reasons.New(reasons.MemberUnreached, "member", t.nameOf(m), "address", m.GetAddress(), "by", reasons.List(by), "duration", lasting))
		all = append(all, p.Is(unreachedOf(m.GetId())...))
		if m.GetLeader() && reaching <= len(voters)/2 {
			all = append(all, action(reasons.New(reasons.LeaderUnreached, "member", t.nameOf(m))).Follows(unreachedOf(m.GetId())...))
		}
	}
	return all
}

// action returns a note that the finding of its cause shows.
func action(r *v1.Reason) *problem {
	p := note(r)
	p.Adds.Actions = present(r)
	return p
}

// members returns what is wrong with the members.
func (t *sources) members() []*problem {
	all := slices.Concat(t.missingMembers(), t.unreachable())
	for _, m := range membersIn(t.s, v1.MemberState_MEMBER_STATE_BEHIND) {
		p := faultIf(m.GetVoter(), reasons.New(reasons.MemberBehind, "member", t.nameOf(m)))
		p.Planned = m.GetPlannedOutage()
		all = append(all, p.Is(memberBehind))
	}
	for _, c := range t.in.Conflicts {
		all = append(all, fault(t.conflict(c)))
	}
	if t.in.Pace.unsteady() {
		p := note(reasons.New(reasons.LeaderChanges, t.in.Pace.args()...))
		all = append(all, p.Advises(reasons.New(reasons.FixLeaderChanges, "flags", t.in.Pace.Flags)))
	}
	for _, m := range membersIn(t.s, v1.MemberState_MEMBER_STATE_DIVERGED) {
		all = append(all, fault(reasons.New(reasons.EventCode(fsm.EventMemberDiverged), "name", t.nameOf(m))))
	}
	return append(all, t.quorum()...)
}

func (t *sources) nameOf(m *v1.StatusMember) string { return cmp.Or(m.GetName(), m.GetId()) }

// conflict names a refused process and the member that it conflicts with, or a member
// that lost data.
func (t *sources) conflict(c *peerv1.Conflict) *v1.Reason {
	name := nameOf(t.s, c.GetMember())
	switch own := t.s.GetEpoch(); {
	case c.GetLostEntries() > 0:
		return reasons.New(reasons.MemberLostEntries, "member", name, "entries", reasons.Number(c.GetLostEntries()))
	case c.GetEpoch() == 0:
		address := t.in.State.Member(c.GetMember()).GetRaftAddress()
		return reasons.New(reasons.MemberTwice, "member", name, "address", address, "other", c.GetAddress())
	case c.GetEpoch() > own:
		return reasons.New(reasons.MemberRestoredBeside, "member", name, "address", c.GetAddress())
	default:
		return reasons.New(reasons.MemberOfOldEpoch, "member", name, "address", c.GetAddress())
	}
}

// addressOf returns the address of a member. If the state has no record of the member
// yet, only its Raft address is known.
func (t *sources) addressOf(m *v1.StatusMember) string {
	return cmp.Or(slice.Find(t.in.Unrecorded, (*v1.Member).GetId, m.GetId()).GetRaftAddress(), m.GetAddress())
}

// nameOf returns a member's name, or its id if the name is unknown.
func nameOf(s *v1.Status, id string) string {
	return cmp.Or(slice.Find(s.GetMembers(), (*v1.StatusMember).GetId, id).GetName(), id)
}
