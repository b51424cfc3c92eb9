package raftnode

import (
	"context"
	"fmt"
	"time"

	"github.com/hashicorp/raft"
)

// removedAfter is how many election timeouts a member waits before it treats its removal
// as final. A new leader may overwrite an uncommitted removal entry, and would contact
// the member within this time.
const removedAfter = 10

// superviseMembership stops this member if it was removed from the group. It polls,
// because raft does not report a removal. On a removed leader, raft shuts down. A
// removed follower simply receives no more messages.
func (n *Node) superviseMembership(ctx context.Context) error {
	begun, warned := time.Now(), false
	return every(ctx, n.timing.election, func() error {
		ended := n.raft().State() == raft.Shutdown
		if n.stopped() { // this may have shut down raft
			return nil
		}
		if ended {
			return n.markRemoved()
		}
		n.leaderSince()
		n.checkState()
		_, in := n.server(n.cfg.Identity.ID)
		if in {
			n.store.wasMember.Store(true)
		}
		switch {
		case in, len(n.Servers()) == 0:
		case time.Since(begun) < n.leaderlessTimeout() || time.Since(n.raft().LastContact()) < n.leaderlessTimeout():
		case n.store.wasMember.Load() && n.CommitIndex() < n.store.removalIndex.Load():
			// The removal is not known to be committed, so the next leader may overwrite it. Stop
			// without markRemoved, so that the member can start again.
			return Removed(n.cfg.Identity, n.cfg.Dir)
		case n.store.wasMember.Load():
			return n.markRemoved()
		case !warned:
			// After a restart, the member does not know whether it was removed or has
			// not been added yet.
			warned = true
			n.cfg.Logger.Warn("this member is not in the newest configuration that it knows, and no leader contacts it: " +
				"either it was removed, or it has not been added yet. Fix: run `roster join` again with the same folder; it says which")
		}
		return nil
	})
}

// markRemoved stores that this member was removed, so that it does not start again.
func (n *Node) markRemoved() error {
	if err := n.updateMemberFile(func(i *Identity) { i.Removed = true }); err != nil {
		n.cfg.Logger.Warn("cannot save the removal in the member's file", "error", err)
	}
	return Removed(n.cfg.Identity, n.cfg.Dir)
}

// Removed returns the error of a member that left its cluster, or was removed from it.
func Removed(i Identity, dir string) error {
	return fmt.Errorf("%w: %s has left cluster %s, which works without it. Fix: nothing, if that was intended; to make this host a member again, move %s away and run `roster join`",
		ErrRemoved, i.Name, i.ClusterName, dir)
}

const (
	// removalWait is the timeout of waitCaughtUp and of sendRemovalEntry.
	removalWait = time.Second
	// removalRetryPause is the pause before the next attempt.
	removalRetryPause = 20 * time.Millisecond
)

// waitCaughtUp waits until a member that is being removed has all committed entries. After
// that, it only lacks the entry that removes it.
func (n *Node) waitCaughtUp(ctx context.Context, id string) {
	ctx, cancel := context.WithTimeout(ctx, removalWait)
	defer cancel()
	commit := n.raft().CommitIndex()
	for n.transport.commitIndex(id) < commit && n.pause(ctx) {
	}
}

// sendRemovalEntry sends a removed member the entry that removes it. Raft tries this
// too, but gives up if another message to that member is pending. Without the entry, the
// member would ask for votes forever. Bypassing raft is safe here, since the message
// contains only committed entries, which never change.
func (n *Node) sendRemovalEntry(ctx context.Context, r *leadership, server Server, removal uint64) {
	ctx, cancel := context.WithTimeout(ctx, removalWait)
	defer cancel()
	for {
		known := min(n.transport.commitIndex(server.ID), removal-1)
		request, ok := n.entriesAfter(r, known, removal)
		if !ok {
			return
		}
		var answer raft.AppendEntriesResponse
		err := n.wait(ctx, "farewell", func() error {
			return n.transport.Transport.AppendEntries(raft.ServerID(server.ID), raft.ServerAddress(server.Address), request, &answer)
		})
		if err == nil && answer.Success || !n.pause(ctx) {
			return
		}
	}
}

// entriesAfter builds a request with the entries from known+1 to last. last must be
// committed. It returns false if there are too many entries, or if one cannot be read.
func (n *Node) entriesAfter(r *leadership, known, last uint64) (*raft.AppendEntriesRequest, bool) {
	var before raft.Log
	if last-known > appendAtOnce || n.store.peek(known, &before) != nil {
		return nil, false
	}
	me := n.cfg.Identity
	request := &raft.AppendEntriesRequest{
		RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(me.ID), Addr: []byte(me.RaftAddress)},
		Term:      r.term, Leader: []byte(me.RaftAddress), //nolint:staticcheck // members of raft 1.6 read it
		PrevLogEntry: before.Index, PrevLogTerm: before.Term, LeaderCommitIndex: last,
	}
	for index := known + 1; index <= last; index++ {
		entry := new(raft.Log)
		if n.store.peek(index, entry) != nil {
			return nil, false
		}
		request.Entries = append(request.Entries, entry)
	}
	return request, true
}

// pause waits for removalRetryPause. It returns false if ctx ends or this member stops.
func (n *Node) pause(ctx context.Context) bool {
	select {
	case <-time.After(removalRetryPause):
		return true
	case <-ctx.Done():
		return false
	case <-n.done:
		return false
	}
}
