package whatif

import (
	"slices"

	"roster/fsm/placement"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// voters has the members that may vote.
type voters struct {
	voters    []*v1.Member // sorted by name
	answering int
}

// Available reports whether a member could vote now, as far as is known: it answers,
// and has all committed entries.
func Available(state v1.MemberState) bool {
	return state != v1.MemberState_MEMBER_STATE_SILENT && state != v1.MemberState_MEMBER_STATE_BEHIND
}

func votersOf(members []*v1.Member) voters {
	var e voters
	listed := slices.ContainsFunc(members, (*v1.Member).GetVoter)
	for _, m := range members {
		// If no member is marked as a voter, all members count as voters.
		if listed && !m.GetVoter() {
			continue
		}
		e.voters = append(e.voters, m)
		if Available(m.GetState()) {
			e.answering++
		}
	}
	slices.SortFunc(e.voters, func(a, b *v1.Member) int { return placement.Compare(memberName(a), memberName(b)) })
	return e
}

// tolerates returns how many answering members may be lost without losing the quorum.
func (e voters) tolerates() int { return max(0, e.answering-e.needed()) }

// brokenPromise returns why the promise `survives.members` is broken, or nil.
func (e voters) brokenPromise(p *v1.Survives) *v1.Reason {
	if len(e.voters) == 0 || e.tolerates() >= int(p.GetMembers()) {
		return nil
	}
	r := reasons.New(reasons.PromiseMembersBroken, "count", reasons.Number(p.GetMembers()), "answering", reasons.Number(e.answering),
		"voters", reasons.Number(len(e.voters)), "needed", reasons.Number(e.needed()))
	if size := 2*p.GetMembers() + 1; len(e.voters) < int(size) {
		r.Args["size"] = reasons.Number(size)
	}
	return r
}

// LossOfMembers returns how many answering members may be lost at the same time. If this is
// fewer than promised, broken has the reason.
func LossOfMembers(members []*v1.Member, promised *v1.Survives) (tolerated uint32, broken *v1.Reason) {
	e := votersOf(members)
	return uint32(e.tolerates()), e.brokenPromise(promised)
}

// without returns how many voters still answer after some members are lost, and whether
// they are a quorum. For a cluster without members, quorum is true.
func (e voters) without(lost map[string]bool) (left int, quorum bool) {
	left = e.answering
	for _, m := range e.voters {
		if lost[m.GetId()] && Available(m.GetState()) {
			left--
		}
	}
	return left, len(e.voters) == 0 || left > len(e.voters)/2
}

// needed returns how many voters must answer for a quorum.
func (e voters) needed() int { return len(e.voters)/2 + 1 }

// quorumLostReason returns the reason that the remaining members are too few for a
// quorum.
func (e voters) quorumLostReason(left int) *v1.Reason {
	return reasons.New(reasons.QuorumLost, "answering", reasons.Number(left), "voters", reasons.Number(len(e.voters)), "needed", reasons.Number(e.needed()))
}
