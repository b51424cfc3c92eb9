package raftnode

import (
	"errors"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// ackTrackingTransport is a raft.Transport that records which peers accepted this member as
// the leader. For each peer, it stores the term and send time of the accepted message.
//
// Raft's own VerifyLeader also counts answers to messages that were sent before the
// call. Such an answer may be outdated: while a leader was suspended, another member
// may have been elected, and may have committed writes. So a linearizable read needs
// answers to messages that were sent after the read began.
type ackTrackingTransport struct {
	raft.Transport
	stability stability
	halfOpen  halfOpenGuard

	// clock is a logical clock that orders the sent messages, see now.
	clock atomic.Uint64

	mu   sync.Mutex
	acks map[raft.ServerID]ack
	// committed holds each peer's commit index, derived from the messages it accepted.
	committed map[raft.ServerID]uint64
	// contacts holds when each member last answered.
	contacts map[raft.ServerID]contact
	// busy holds when the pending entries or snapshot were sent to each peer.
	busy map[raft.ServerID]time.Time
	// waiters holds the channels of waitForAnswer. A peer's next answer closes its channel.
	waiters map[raft.ServerID]chan struct{}

	// matches holds how far each peer's log equals this leader's. newestCommit is the newest entry
	// that this member has applied as a leader, and commitTerm its term.
	// See commitnotice.go.
	matches                  map[raft.ServerID]*match
	commitTerm, newestCommit uint64
	closing                  bool
	tellers                  sync.WaitGroup
	// leadershipEnded is Node.leadershipEnded.
	leadershipEnded func(id raft.ServerID) <-chan struct{}
	closed          chan struct{}
	close           sync.Once
	// votingAllowed is closed once queryPeers has greeted the other members or timed out.
	// Outgoing vote requests wait until then.
	votingAllowed chan struct{}
	allowOnce     sync.Once

	// quick is the last election that watchLeader began, or nil.
	quick atomic.Pointer[quickElection]

	// mayRequestVotes reports whether this member may ask for votes. Nil means true.
	mayRequestVotes func() bool
	// diskSlow reports whether the disk is too slow for a leader. Nil means false.
	diskSlow func() bool
	// answered is Node.answered.
	answered func(id raft.ServerID, since time.Time)
	// withinElection is Node.withinElection.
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
		answered: func(raft.ServerID, time.Time) {}, matches: map[raft.ServerID]*match{},
	}
}

// AppendEntries implements raft.Transport. It sends both entries and heartbeats. While
// the disk hangs, it sends nothing, so that the followers elect another leader. Raft
// itself would keep sending heartbeats, although it cannot write.
func (w *ackTrackingTransport) AppendEntries(id raft.ServerID, target raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	if w.diskSlow != nil && w.diskSlow() {
		return errDiskSlow
	}
	term, asked := args.Term, w.now()
	since := w.recordRequest(id, term)
	limitSentCommit(args)
	send := func() error { return w.Transport.AppendEntries(id, target, args, resp) }
	var err error
	if heartbeat(args) {
		since, err = w.halfOpen.call(id, since, send)
	} else {
		err = w.whileBusy(id, send)
	}
	switch {
	case err == nil:
		w.recordAnswer(id)
	case heartbeat(args):
		w.restartWait(id)
	default:
		w.waitForAnswer(id)
	}
	if err == nil && resp.Success {
		w.recordAck(id, ack{term: term, sent: asked})
		w.recordCommit(id, matchedCommit(args))
		if heartbeat(args) {
			w.answered(id, since)
		} else {
			w.recordMatch(id, target, args)
		}
	}
	return err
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

// TimeoutNow implements raft.Transport. It asks a member to start an election at once.
func (w *ackTrackingTransport) TimeoutNow(id raft.ServerID, target raft.ServerAddress, args *raft.TimeoutNowRequest, resp *raft.TimeoutNowResponse) error {
	return w.withinElection("ask a member to lead", func() error { return w.Transport.TimeoutNow(id, target, args, resp) })
}

// Close implements raft.WithClose.
func (w *ackTrackingTransport) Close() error {
	w.stopTelling()
	w.close.Do(func() { close(w.closed) })
	defer w.tellers.Wait()
	if t, ok := w.Transport.(raft.WithClose); ok {
		return t.Close()
	}
	return nil
}

var errDiskSlow = errors.New("the disk of this member is too slow to lead")
