package server

import (
	"strings"
	"testing"

	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

func TestADeadMemberIsSeenOnEveryMemberAndNamedWithoutALeader(t *testing.T) {
	inVirtualTime(t, 3, func(t *testing.T, g *group) {
		status := func(of *testMember) *v1.Status {
			answer, err := v1.NewClusterServiceClient(g.client("", of.address)).GetStatus(g.within(), &v1.GetStatusRequest{})
			if err != nil {
				return nil
			}
			return answer.GetStatus()
		}
		state := func(s *v1.Status, name string) v1.MemberState {
			for _, m := range s.GetMembers() {
				if m.GetName() == name {
					return m.GetState()
				}
			}
			return v1.MemberState_MEMBER_STATE_UNSPECIFIED
		}
		dead, leader := g.follower(), g.leader()
		var third *testMember
		for _, r := range g.members {
			if r != dead && r != leader {
				third = r
			}
		}
		for _, r := range g.members {
			for _, of := range g.members {
				g.until(r.name+" sees "+of.name, func() bool { return state(status(r), of.name) == v1.MemberState_MEMBER_STATE_UP })
			}
		}
		g.kill(dead)
		for _, r := range []*testMember{leader, third} {
			g.until(r.name+" misses "+dead.name, func() bool {
				s := status(r)
				return s.GetState() == v1.StatusState_STATUS_STATE_DEGRADED && state(s, dead.name) == v1.MemberState_MEMBER_STATE_SILENT &&
					strings.Contains(strings.Join(reasons.Keys(s.GetSentences()), "\n"), "MEMBER_SILENT address="+dead.address+" duration=")
			})
		}
		list, err := v1.NewClusterServiceClient(g.client("", third.address)).ListMembers(g.within(), &v1.ListMembersRequest{})
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range list.GetMembers() {
			want := v1.MemberState_MEMBER_STATE_UP
			if m.GetName() == dead.name {
				want = v1.MemberState_MEMBER_STATE_SILENT
			}
			if m.GetState() != want || (m.GetSilentDuration() != nil) != (m.GetName() == dead.name) {
				t.Errorf("listed: %v", m)
			}
		}

		g.kill(leader)
		g.until("both are named without a leader", func() bool {
			s := status(third)
			all := strings.Join(reasons.Keys(s.GetSentences()), "\n")
			return s.GetState() == v1.StatusState_STATUS_STATE_NO_QUORUM && strings.Contains(all, "MEMBERS_NEEDED voters=3") &&
				strings.Contains(all, "MEMBER_SILENT address="+leader.address) && strings.Contains(all, "MEMBER_SILENT address="+dead.address) &&
				strings.Contains(all, "STATUS_OLD member="+third.name)
		})

		// After a restart without the others, it does not even have the members' records.
		g.end(third)
		g.start(third)
		g.until("the others are missed by their ids", func() bool {
			s := status(third)
			all := strings.Join(reasons.Keys(s.GetSentences()), "\n")
			return strings.Contains(all, "STATUS_OLD member="+third.name) && strings.Contains(all, "MEMBERS_NEEDED") &&
				strings.Contains(all, "MEMBER_SILENT address="+leader.raft) && !strings.Contains(all, "FIX_APPLY_TOPOLOGY")
		})
		g.start(dead)
		g.leader()
		g.until("it is heard again", func() bool { return state(status(third), dead.name) == v1.MemberState_MEMBER_STATE_UP })
	})
}
