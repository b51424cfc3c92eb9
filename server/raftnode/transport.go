package raftnode

import (
	"errors"
	"io"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// ackTrackingTransport is a transport that records which members accepted this one as the leader.
// For each of them it stores the term, and when the accepted message was sent.
//
// Raft's own VerifyLeader also counts answers to messages that were sent before the
// call. Such an answer may be outdated: while a leader was suspended, another member
// may have been elected, and may have committed writes. So a linearizable read needs
// answers to messages that were sent after the read began.
type ackTrackingTransport struct {
	raft.Transport
	stability stability
	halfOpen  halfOpenGuard

	mu sync.Mutex
	// clock counts the sent messages, to order them.
	clock uint64
	acks  map[raft.ServerID]ack
	// committed is the index up to which each member has the committed entries, and knows
	// that they are committed.
	committed map[raft.ServerID]uint64
	// contacts holds when each member last answered.
	contacts map[raft.ServerID]contact
	// busy is when a member got entries or a snapshot that it has not answered yet.
	busy map[raft.ServerID]time.Time
	// waiters has a channel for each member that a call waits for. The next answer of that
	// member closes it.
	waiters map[raft.ServerID]chan struct{}

	// leadershipEnded returns a channel that is closed when this member stops leading another one.
	// It is nil if this member does not lead that one.
	leadershipEnded func(id raft.ServerID) <-chan struct{}
	closed          chan struct{}
	close           sync.Once
	// votingAllowed is closed once this member has talked to the others. Before that, it asks no
	// member for a vote.
	votingAllowed chan struct{}
	allowOnce     sync.Once

	// handling is locked for reading while raft handles a heartbeat. refuses is set when
	// it may handle no further one.
	handling sync.RWMutex
	refuses  bool

	// mayRequestVotes reports whether this member may ask for votes. Nil: it may.
	mayRequestVotes func() bool
	// diskSlow reports whether this member's disk is too slow to lead. Nil: it is not.
	diskSlow func() bool
	// withinElection runs a call, but does not wait longer for it than an election takes.
	withinElection func(doing string, call func() error) error
}

var (
	_ raft.WithPreVote = (*ackTrackingTransport)(nil)
	_ raft.WithClose   = (*ackTrackingTransport)(nil)
)

func newAckTrackingTransport(t raft.Transport, leads func(raft.ServerID) <-chan struct{}) *ackTrackingTransport {
	return &ackTrackingTransport{
		Transport: t, acks: map[raft.ServerID]ack{}, committed: map[raft.ServerID]uint64{}, contacts: map[raft.ServerID]contact{},
		busy: map[raft.ServerID]time.Time{}, waiters: map[raft.ServerID]chan struct{}{}, leadershipEnded: leads, closed: make(chan struct{}), votingAllowed: make(chan struct{}),
	}
}

// AppendEntries implements raft.Transport. Heartbeats are such messages too. A leader
// whose disk hangs sends none, so that the others elect another leader. Raft itself would
// send heartbeats, although it cannot write.
func (w *ackTrackingTransport) AppendEntries(id raft.ServerID, target raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	if w.diskSlow != nil && w.diskSlow() {
		return errDiskSlow
	}
	term, asked := args.Term, w.now()
	w.recordRequest(id, term)
	commit := min(args.LeaderCommitIndex, args.PrevLogEntry+uint64(len(args.Entries)))
	send := func() error { return w.Transport.AppendEntries(id, target, args, resp) }
	var err error
	if heartbeat(args) {
		err = w.halfOpen.call(id, send)
	} else {
		err = w.whileBusy(id, send)
	}
	switch {
	case err == nil:
		w.recordAnswer(id)
	case !heartbeat(args):
		w.waitForAnswer(id)
	}
	if err == nil && resp.Success {
		w.recordAck(id, ack{term: term, sent: asked})
		w.recordCommit(id, commit)
	}
	return err
}

// SetHeartbeatHandler implements raft.Transport. Raft handles heartbeats in the goroutine of
// their connection, and writes their term to the disk. It would do so even after its
// shutdown, and then panic because the files are closed.
func (w *ackTrackingTransport) SetHeartbeatHandler(handle func(raft.RPC)) {
	w.Transport.SetHeartbeatHandler(func(rpc raft.RPC) {
		w.handling.RLock()
		defer w.handling.RUnlock()
		if w.refuses {
			rpc.Respond(nil, raft.ErrTransportShutdown)
			return
		}
		handle(rpc)
	})
}

// refuseHeartbeats waits until no heartbeat is handled, and refuses later ones.
func (w *ackTrackingTransport) refuseHeartbeats() {
	w.handling.Lock()
	defer w.handling.Unlock()
	w.refuses = true
}

// AppendEntriesPipeline implements raft.Transport. It always fails, since messages
// are sent one at a time, see openTransport.
func (w *ackTrackingTransport) AppendEntriesPipeline(raft.ServerID, raft.ServerAddress) (raft.AppendPipeline, error) {
	return nil, raft.ErrPipelineReplicationNotSupported
}

// InstallSnapshot implements raft.Transport. Its answer also shows that the member is
// alive.
func (w *ackTrackingTransport) InstallSnapshot(id raft.ServerID, target raft.ServerAddress, args *raft.InstallSnapshotRequest, resp *raft.InstallSnapshotResponse, data io.Reader) error {
	err := w.whileBusy(id, func() error { return w.Transport.InstallSnapshot(id, target, args, resp, data) })
	if err != nil {
		w.waitForAnswer(id)
		return err
	}
	w.recordAnswer(id)
	return nil
}

// TimeoutNow implements raft.Transport. It asks a member to stand for election at once.
func (w *ackTrackingTransport) TimeoutNow(id raft.ServerID, target raft.ServerAddress, args *raft.TimeoutNowRequest, resp *raft.TimeoutNowResponse) error {
	return w.withinElection("ask a member to lead", func() error { return w.Transport.TimeoutNow(id, target, args, resp) })
}

// RequestPreVote implements raft.WithPreVote.
func (w *ackTrackingTransport) RequestPreVote(id raft.ServerID, target raft.ServerAddress, args *raft.RequestPreVoteRequest, resp *raft.RequestPreVoteResponse) error {
	t, ok := w.Transport.(raft.WithPreVote)
	if !ok {
		return errors.New("the transport does not support pre-vote")
	}
	if !w.waitUntilVotingAllowed() {
		return errPeersNotQueried
	}
	if w.mayRequestVotes != nil && !w.mayRequestVotes() {
		resp.Term, resp.Granted = args.Term, false
		return nil
	}
	return w.askForVote(id, args.Term, func() error { return t.RequestPreVote(id, target, args, resp) })
}

// RequestVote implements raft.Transport.
func (w *ackTrackingTransport) RequestVote(id raft.ServerID, target raft.ServerAddress, args *raft.RequestVoteRequest, resp *raft.RequestVoteResponse) error {
	if !w.waitUntilVotingAllowed() {
		return errPeersNotQueried
	}
	return w.askForVote(id, args.Term, func() error { return w.Transport.RequestVote(id, target, args, resp) })
}

// askForVote sends a vote request or a pre-vote request.
func (w *ackTrackingTransport) askForVote(id raft.ServerID, term uint64, send func() error) error {
	w.recordRequest(id, term)
	err := w.halfOpen.call(id, send)
	if err == nil {
		w.recordAnswer(id)
	}
	return err
}

func (w *ackTrackingTransport) allowVoting() { w.allowOnce.Do(func() { close(w.votingAllowed) }) }

// waitUntilVotingAllowed waits until this member has talked to the others. It returns false if the
// transport is closed first.
func (w *ackTrackingTransport) waitUntilVotingAllowed() bool {
	select {
	case <-w.votingAllowed:
		return true
	case <-w.closed:
		return false
	}
}

// Close implements raft.WithClose.
func (w *ackTrackingTransport) Close() error {
	w.close.Do(func() { close(w.closed) })
	if t, ok := w.Transport.(raft.WithClose); ok {
		return t.Close()
	}
	return nil
}

var errDiskSlow = errors.New("the disk of this member is too slow to lead")

var errPeersNotQueried = errors.New("this member has not contacted the other members yet")
