package server

import (
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

// A member whose API answers, but whose log gets no entries, is not available. If an
// operator then stopped another member, all writes would stop.
func TestAMemberThatLacksEntriesDoesNotCountForStops(t *testing.T) {
	inVirtualTime(t, 3, func(t *testing.T, g *group) {
		leader, behind := g.leader(), g.follower()
		other := g.members[slices.IndexFunc(g.members, func(r *testMember) bool { return r != leader && r != behind })]
		api := g.client("", leader.address)
		check := func() (bool, string) {
			answer, err := v1.NewNodeServiceClient(api).CheckStop(g.within(), &v1.CheckStopRequest{Members: []string{other.name}})
			if err != nil {
				t.Fatal(err)
			}
			return answer.GetOk(), strings.Join(reasons.Keys(answer.GetReasons()), "\n")
		}
		g.until("another member may stop", func() bool { ok, _ := check(); return ok })
		for _, r := range []*testMember{leader, other} {
			g.raft.Cut(behind.raft, r.raft, true)
		}
		if _, err := v1.NewFreezeServiceClient(api).CreateFreeze(g.within(), &v1.CreateFreezeRequest{
			RequestId: api.RequestID(), Duration: durationpb.New(time.Hour), Reason: "test",
		}); err != nil {
			t.Fatal(err)
		}
		if ok, text := check(); ok || !strings.Contains(text, reasons.StopBreaksQuorum) || !strings.Contains(text, "missing="+behind.name) {
			t.Errorf("%v: %s", ok, text)
		}
		for _, r := range []*testMember{leader, other} {
			g.raft.Cut(behind.raft, r.raft, false)
		}
		g.until("it has caught up", func() bool { ok, _ := check(); return ok })
	})
}
