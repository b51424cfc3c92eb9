package server

import (
	"context"
	"errors"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"roster/fsm"
	"roster/integration/rig/loopback"
	v1 "roster/proto/roster/v1"
	"roster/server/raftnode"
)

// membersNow returns the ids of all members, and of those with a vote.
func (g *group) membersNow(r *testMember) (ids, voters []string) {
	g.t.Helper()
	list, err := v1.NewClusterServiceClient(g.client("m1", r.address)).ListMembers(g.within(), &v1.ListMembersRequest{})
	if err != nil {
		g.t.Fatal(err)
	}
	for _, m := range list.GetMembers() {
		ids = append(ids, m.GetId())
		if m.GetVoter() {
			voters = append(voters, m.GetId())
		}
	}
	return ids, voters
}

func TestTheOldMemberStaysUntilItsReplacementHasAVote(t *testing.T) {
	g := startGroup(t, 3, nil)
	old, leader := g.follower(), g.leader()
	oldID := old.member.ID()
	id, address, raft := raftnode.NewMemberID(), loopback.FreeAddress(t), loopback.FreeAddress(t)
	api := g.client("m1", leader.address)
	answer, err := v1.NewClusterServiceClient(api).JoinMember(g.within(), &v1.JoinMemberRequest{
		RequestId: api.RequestID(), Member: &v1.Member{Id: id, Name: "m4", RaftAddress: raft, Address: address, MaxSchema: fsm.Schema},
	})
	if err != nil {
		t.Fatal(err)
	}
	dir := filepath.Join(t.TempDir(), "m4")
	if err := raftnode.PrepareJoin(dir, raftnode.Identity{
		ID: id, Name: "m4", ClusterID: answer.GetCluster().GetId(), ClusterName: testCluster, RaftAddress: raft, Address: address,
		Profile: answer.GetCluster().GetProfile(), Epoch: answer.GetCluster().GetEpoch(), Replaces: oldID,
	}); err != nil {
		t.Fatal(err)
	}
	m, err := New(Config{Dir: dir, Heartbeat: 200 * time.Millisecond})
	if err != nil {
		t.Fatal(err)
	}

	// The member receives the log, but does not ask for a vote.
	ctx, stop := context.WithCancel(context.Background())
	var testMember sync.WaitGroup
	replaced := make(chan struct{})
	testMember.Go(func() {
		if err := m.raft.Run(ctx); err != nil {
			t.Error(err)
		}
	})
	testMember.Go(func() {
		if err := m.serve(ctx); err != nil {
			t.Error(err)
		}
	})
	testMember.Go(func() {
		defer close(replaced)
		if err := m.replace(ctx); err != nil {
			t.Error(err)
		}
	})
	defer func() {
		stop()
		testMember.Wait()
		m.peers.Close()
	}()
	g.until("the new member knows the old one", func() bool { return m.machine.State().Member(oldID) != nil })
	select {
	case <-replaced:
		t.Error("it had no vote, and the old one is gone")
	case <-time.After(5 * replaceEvery): // it has checked several times by now
	}
	if ids, voters := g.membersNow(leader); len(ids) != 4 || !slices.Contains(voters, oldID) || slices.Contains(voters, id) {
		t.Errorf("members %v, %v vote", ids, voters)
	}

	testMember.Go(func() {
		if err := m.updateOwnRecord(ctx); err != nil {
			t.Error(err)
		}
	})
	select {
	case <-replaced:
	case <-time.After(time.Minute):
		t.Fatal("it has its vote, and the old one is still there")
	}
	if err := <-old.done; !errors.Is(err, raftnode.ErrRemoved) {
		t.Errorf("the old one ended with %v", err)
	}
	old.stop()
	old.member = nil
	g.until("the new member has the old one's place", func() bool {
		ids, voters := g.membersNow(leader)
		return len(ids) == 3 && len(voters) == 3 && !slices.Contains(ids, oldID) && slices.Contains(voters, id)
	})
}

func TestAReplacementThatWouldCostTheQuorumWaits(t *testing.T) {
	inVirtualTime(t, 3, func(t *testing.T, g *group) {
		leader := g.leader()
		var old, other *testMember
		for _, r := range g.members {
			switch {
			case r == leader:
			case old == nil:
				old = r
			default:
				other = r
			}
		}
		// A member that has a vote does the same. But here, one of the two others is dead.
		m := leader.member
		replaces := old.member.ID()
		g.kill(other)
		ctx, stop := context.WithCancel(context.Background())
		defer stop()
		replaced := make(chan error, 1)
		go func() { replaced <- m.replaceMember(ctx, replaces) }()
		select {
		case err := <-replaced:
			t.Errorf("it was done: %v", err)
		case <-time.After(5 * replaceEvery):
		}
		if ids, voters := g.membersNow(leader); len(ids) != 3 || len(voters) != 3 {
			t.Errorf("members %v, %v vote", ids, voters)
		}
		g.start(other)
		select {
		case err := <-replaced:
			if err != nil {
				t.Error(err)
			}
		case <-time.After(time.Minute):
			t.Fatal("the other one is back, and the old one still there")
		}
		if err := <-old.done; !errors.Is(err, raftnode.ErrRemoved) {
			t.Errorf("the old one ended with %v", err)
		}
		old.stop()
		old.member = nil
	})
}
