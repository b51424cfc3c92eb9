package raftnode

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"roster/integration/rig/require"
	storev1 "roster/proto/roster/store/v1"
)

// storeLostWrite cuts the leader off, and lets it store a write that no other member gets. It returns
// the index of that write.
func storeLostWrite(t *testing.T, old *steeredMember) uint64 {
	t.Helper()
	old.node.configure(func(conf *raft.Config) { conf.LeaderLeaseTimeout = time.Hour })
	old.drop(dropAll)
	index := old.node.raft().LastIndex() + 1
	ctx, cancel := context.WithCancel(t.Context())
	proposed := inBackground(func() { _, _ = old.node.Propose(ctx, []*storev1.Envelope{put("lost", "never committed")}) })
	eventually(t, "the old leader has stored the write", func() bool { return old.node.raft().LastIndex() >= index })
	cancel()
	<-proposed
	return index
}

// healAndCompare connects all members again, and checks that none has applied the lost write.
func healAndCompare(t *testing.T, c *testCluster, members []*steeredMember) {
	t.Helper()
	for _, m := range members {
		m.drops.Store(nil)
	}
	c.write("k", "last")
	for _, m := range members {
		eventually(t, "each member has the last write", func() bool { return get(m.machine, "k") == "last" })
		if value := get(m.machine, "lost"); value != "" {
			t.Errorf("%s has applied the write %q", m.identity.Name, value)
		}
	}
}

// The library makes every message of this test.
func TestASuccessorWithASlowDiskCommitsNoLostWriteOnTheOldLeader(t *testing.T) {
	require.Real(t)
	t.Parallel()
	// After so many failed messages, raft's retry backoff lasts 2.5 s.
	const longBackoffAfter = 10
	c, members := newSteeredCluster(t)
	old, others := members[0], members[1:]
	hold, _, release := holdOnce()
	var failed atomic.Int32
	for _, m := range others {
		m.beforeEntries.Store(&hold) // the first write is the successor's
		m.drop(func(to string, isHeartbeat bool) bool {
			drops := to == old.identity.ID && !isHeartbeat
			if drops && m.node.raft().State() == raft.Leader {
				failed.Add(1)
			}
			return drops
		})
	}
	lost := storeLostWrite(t, old)
	func() {
		defer close(release)
		eventually(t, "the successor has a long backoff", func() bool { return failed.Load() >= longBackoffAfter })
		time.Sleep(time.Second) // its next attempt notes the end of its log, and waits
	}()
	eventually(t, "the successor has committed its first entry", func() bool {
		return max(others[0].node.CommitIndex(), others[1].node.CommitIndex()) >= lost
	})
	healAndCompare(t, c, members)
}

func TestAFollowerCommitsOnlyWhatAMessageHasMatched(t *testing.T) {
	t.Parallel()
	c, members := newSteeredCluster(t)
	old, term := members[0], members[0].node.Term()
	lost := storeLostWrite(t, old)
	successor := replaceLeader(t, old, members[1:])
	// This message does not pass the sender's limit, like one of release 0.5.0.
	request := &raft.AppendEntriesRequest{
		RPCHeader: headerOf(successor), Term: successor.node.Term(), PrevLogEntry: lost - 1, PrevLogTerm: term, LeaderCommitIndex: lost,
	}
	var answer raft.AppendEntriesResponse
	must(t, successor.port.AppendEntries(raft.ServerID(old.identity.ID), old.port.LocalAddr(), request, &answer))
	if !answer.Success {
		t.Fatal("the old leader refused the message")
	}
	healAndCompare(t, c, members)
}

// lastMessage is a transport that keeps the last message with a position in the log.
type lastMessage struct {
	raft.Transport
	sent raft.AppendEntriesRequest
}

func (p *lastMessage) AppendEntries(_ raft.ServerID, _ raft.ServerAddress, args *raft.AppendEntriesRequest, _ *raft.AppendEntriesResponse) error {
	p.sent = *args
	return nil
}

func TestOnlyAMessageWithEntriesNamesACommitBeyondItsEnd(t *testing.T) {
	for entries, want := range []uint64{7, 100} {
		port := &lastMessage{}
		request := &raft.AppendEntriesRequest{Term: 2, PrevLogEntry: 7, PrevLogTerm: 1, Entries: make([]*raft.Log, entries), LeaderCommitIndex: 100}
		must(t, newAckTrackingTransport(port, nil).AppendEntries("m2", "m2", request, &raft.AppendEntriesResponse{}))
		if got := port.sent.LeaderCommitIndex; got != want {
			t.Errorf("a message with %d entries after 7 commits %d; want %d", entries, got, want)
		}
	}
}
