package server

import (
	"context"
	"strconv"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/types/known/durationpb"

	"roster/client"
	v1 "roster/proto/roster/v1"
	"roster/server/raftnode"
)

// away is how long a member is off in these tests.
const away = 2 * time.Minute

// bootInThePast returns a member that has just started with a state from before its stop. That state has a
// freeze, which has ended since. The member gets no entries until connect is called.
func bootInThePast(t *testing.T, g *group) (booted *testMember, connect func()) {
	t.Helper()
	booted, api := g.follower(), g.client("", g.leader().address)
	freezes := v1.NewFreezeServiceClient(api)
	made, err := freezes.CreateFreeze(g.within(), &v1.CreateFreezeRequest{Duration: durationpb.New(time.Hour), Reason: "the past"})
	if err != nil {
		t.Fatal(err)
	}
	g.until("the member has the freeze", func() bool { return len(booted.member.machine.State().Freezes()) == 1 })
	if _, _, err := booted.member.raft.Snapshot(g.within()); err != nil {
		t.Fatal(err)
	}
	g.end(booted)
	if _, err := freezes.DeleteFreeze(g.within(), &v1.DeleteFreezeRequest{Id: made.GetFreeze().GetId()}); err != nil {
		t.Fatal(err)
	}
	time.Sleep(away)
	cut := func(cut bool) {
		for _, r := range g.members {
			g.raft.Cut(booted.raft, r.raft, cut)
		}
	}
	cut(true)
	g.start(booted)
	g.until("the member has read its snapshot", func() bool { return len(booted.member.machine.State().Freezes()) == 1 })
	return booted, func() { cut(false) }
}

func statusOf(ctx context.Context, t *testing.T, api *client.Client, stale bool) *v1.Status {
	t.Helper()
	answer, err := v1.NewClusterServiceClient(api).GetStatus(ctx, &v1.GetStatusRequest{Stale: stale})
	if err != nil {
		t.Fatal(err)
	}
	return answer.GetStatus()
}

// staleFreezes returns the number of freezes in a stale answer, and the answer's age.
func staleFreezes(ctx context.Context, t *testing.T, api *client.Client) (int, time.Duration) {
	t.Helper()
	var header metadata.MD
	answer, err := v1.NewFreezeServiceClient(api).ListFreezes(ctx, &v1.ListFreezesRequest{Stale: true}, grpc.Header(&header))
	if err != nil || len(header.Get(client.AgeHeader)) != 1 {
		t.Fatalf("the answer has the header %v and the error %v", header, err)
	}
	seconds, err := strconv.Atoi(header.Get(client.AgeHeader)[0])
	if err != nil {
		t.Fatal(err)
	}
	return len(answer.GetFreezes()), time.Duration(seconds) * time.Second
}

func TestAMemberThatIsCatchingUpPassesReadsOn(t *testing.T) {
	inVirtualTime(t, 3, func(t *testing.T, g *group) {
		booted, connect := bootInThePast(t, g)
		api := g.client("", booted.address)
		for _, stale := range []bool{false, true} {
			s := statusOf(g.within(), t, api, stale)
			if len(s.GetFreezes()) > 0 || s.GetStale() != stale {
				t.Errorf("with stale=%v, the status is %v", stale, s)
			}
			if s.GetAnsweredBy() != booted.member.ID() || s.GetPassedOnTo() == "" {
				t.Errorf("%s was called, but %s answered and passed the call to %q", booted.member.ID(), s.GetAnsweredBy(), s.GetPassedOnTo())
			}
		}
		if count, age := staleFreezes(g.within(), t, api); count != 0 || age > 2*time.Second {
			t.Errorf("a stale list has %d freezes, and is %s old", count, age)
		}
		own := metadata.AppendToOutgoingContext(g.within(), client.OwnStateKey, "true")
		if count, age := staleFreezes(own, t, api); count != 1 || age < away {
			t.Errorf("the member's own list has %d freezes, and is %s old", count, age)
		}
		if booted.member.notReady() == "" {
			t.Error("the member is ready")
		}

		connect()
		g.until("the member answers itself", func() bool { return statusOf(g.within(), t, api, false).GetPassedOnTo() == "" })
		if s := statusOf(g.within(), t, api, false); len(s.GetFreezes()) > 0 || s.GetStale() || s.GetAge() != nil {
			t.Errorf("after catching up, the status is %v", s)
		}
	})
}

func TestAWatchBeginsWhenItsMemberHasCaughtUp(t *testing.T) {
	inVirtualTime(t, 3, func(t *testing.T, g *group) {
		booted, connect := bootInThePast(t, g)
		present := statusOf(g.within(), t, g.client("", booted.address), false).GetIndex()
		first := func() (*v1.WatchNodesResponse, error) {
			watch, err := v1.NewNodeServiceClient(g.client("", booted.address)).WatchNodes(g.within(), &v1.WatchNodesRequest{})
			if err != nil {
				return nil, err
			}
			return watch.Recv()
		}
		if got, err := first(); client.Reason(err) != client.NoLeader {
			t.Errorf("without a leader, the watch began with %v and the error %v", got, err)
		}
		g.end(booted)
		g.start(booted)
		time.AfterFunc(500*time.Millisecond, connect)
		if got, err := first(); err != nil || got.GetIndex() < present {
			t.Errorf("the watch began with %v and the error %v; the cluster is at %d", got, err, present)
		}
	})
}

func TestAStaleSnapshotIsTheMembersOwnAndSaysHowOldItIs(t *testing.T) {
	inVirtualTime(t, 3, func(t *testing.T, g *group) {
		booted, _ := bootInThePast(t, g)
		stream, err := v1.NewClusterServiceClient(g.client("", booted.address)).SaveSnapshot(g.within(), &v1.SaveSnapshotRequest{Stale: true})
		if err != nil {
			t.Fatal(err)
		}
		piece, err := stream.Recv()
		header, _ := stream.Header()
		if err != nil || piece.GetIndex() != booted.member.machine.State().Index() || len(header.Get(client.AgeHeader)) != 1 {
			t.Errorf("the snapshot of entry %d has the header %v and the error %v", piece.GetIndex(), header, err)
		}
	})
}

func TestAMemberThatMissedARevocationPassesNoReadOfThatUserOn(t *testing.T) {
	t.Parallel()
	g := &group{t: t, files: certificatesOf(t, testCluster), raft: raftnode.NewMemory()}
	g.startAll(3)
	g.files("ann") // her certificate is older than the revocation
	booted := g.follower()
	g.until("it has stored its peers", func() bool { peers, _ := booted.member.raft.StoredPeers(); return len(peers) == 2 })
	g.end(booted)
	revocations := v1.NewRevocationServiceClient(g.client("ben", g.leader().address))
	if _, err := revocations.RevokeCertificates(g.within(), &v1.RevokeCertificatesRequest{Party: "user/ann", Force: true}); err != nil {
		t.Fatal(err)
	}
	for _, r := range g.members {
		g.raft.Cut(booted.raft, r.raft, true)
	}
	g.start(booted)
	ann, ben := g.client("ann", booted.address), g.client("ben", booted.address)
	g.until("it passes a read on", func() bool { return statusOf(g.within(), t, ben, false).GetPassedOnTo() != "" })
	if s := statusOf(g.within(), t, ann, false); s.GetPassedOnTo() != "" || !s.GetStale() {
		t.Errorf("the revoked user gets %v", s)
	}
}

func TestWithoutACurrentMemberAnAnswerSaysHowOldItIs(t *testing.T) {
	inVirtualTime(t, 3, func(t *testing.T, g *group) {
		booted, _ := bootInThePast(t, g)
		for _, r := range g.members {
			if r != booted {
				g.kill(r)
			}
		}
		s := statusOf(g.within(), t, g.client("", booted.address), false)
		if age := s.GetAge().AsDuration(); !s.GetStale() || len(s.GetFreezes()) != 1 || age < away || age > away+time.Minute {
			t.Errorf("the status is %v", s)
		}
	})
}

func TestAMemberWithAnEmptyStateDoesNotClaimThatTheClusterIsEmpty(t *testing.T) {
	inVirtualTime(t, 3, func(t *testing.T, g *group) {
		g.stop()
		alone := g.members[0] // it has no snapshot, and applies its log only with a leader
		g.start(alone)
		api := g.client("", alone.address)
		if s := statusOf(g.within(), t, api, true); s.GetState() != v1.StatusState_STATUS_STATE_NO_QUORUM || s.GetAge() != nil {
			t.Errorf("the status is %v", s)
		}
		if nodes, err := v1.NewNodeServiceClient(api).ListNodes(g.within(), &v1.ListNodesRequest{Stale: true}); client.Reason(err) != client.NoLeader {
			t.Errorf("the list is %v, with the error %v", nodes, err)
		}
	})
}

// The newest entry of a quiet cluster is old, but its state is not.
func TestTheAgeCountsFromTheLossOfTheLeader(t *testing.T) {
	inVirtualTime(t, 3, func(t *testing.T, g *group) {
		time.Sleep(away)
		last := g.follower()
		for _, r := range g.members {
			if r != last {
				g.kill(r)
			}
		}
		const without = 20 * time.Second
		time.Sleep(without)
		age := statusOf(g.within(), t, g.client("", last.address), false).GetAge().AsDuration()
		if age < without || age > without+10*time.Second {
			t.Errorf("%s after the loss of the leader, the status is %s old", without, age)
		}
	})
}

func TestAStaleAnswerGivesNoDestructiveAdvice(t *testing.T) {
	inVirtualTime(t, 1, func(t *testing.T, g *group) {
		api := g.client("", g.addresses()...)
		if _, err := v1.NewBackendServiceClient(api).ReportRenderer(g.within(), &v1.ReportRendererRequest{Name: "lb-1"}); err != nil {
			t.Fatal(err)
		}
		time.Sleep(3 * time.Minute) // the renderer is silent
		for _, stale := range []bool{false, true} {
			s := statusOf(g.within(), t, api, stale)
			if advises := strings.Contains(s.String(), "roster endpoint forget"); advises == stale {
				t.Errorf("with stale=%v, the status is %v", stale, s)
			}
		}
	})
}
