package raftnode

import (
	"errors"
	"time"

	"github.com/hashicorp/raft"
)

var errPeersNotQueried = errors.New("this member has not contacted the other members yet")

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
	ask := func() error {
		w.restartWait(id)
		request := *args
		since, err := w.askForVote(id, args.Term, &request.RPCHeader, func() (bool, error) {
			err := t.RequestPreVote(id, target, &request, resp)
			return resp.Granted, err
		})
		if err == nil {
			w.answered(id, since)
		}
		return err
	}
	err := ask()
	if err == nil && !resp.Granted && resp.Term <= args.Term && w.askAgain() {
		err = ask()
	}
	return err
}

// RequestVote implements raft.Transport.
func (w *ackTrackingTransport) RequestVote(id raft.ServerID, target raft.ServerAddress, args *raft.RequestVoteRequest, resp *raft.RequestVoteResponse) error {
	if !w.waitUntilVotingAllowed() {
		return errPeersNotQueried
	}
	request := *args
	// The other member writes a vote to its disk, and goes on with that during a retry. So the whole wait counts.
	since := w.recordRequest(id, args.Term)
	_, err := w.askForVote(id, args.Term, &request.RPCHeader, func() (bool, error) {
		err := w.Transport.RequestVote(id, target, &request, resp)
		return resp.Granted, err
	})
	if err == nil {
		w.answered(id, since)
	}
	return err
}

// askForVote sends a vote request or a pre-vote request, which has the given header. It returns since
// when this member has waited at a connection that works.
//
// The library refuses a candidate whose promotion the peer has missed. If only that candidate has the
// newest entries, every election fails. So askForVote repeats a refused request with the peer's own
// id. The library uses the id only for that check: it stores a vote by the candidate's address.
func (w *ackTrackingTransport) askForVote(id raft.ServerID, term uint64, header *raft.RPCHeader, send func() (granted bool, err error)) (time.Time, error) {
	since, err := w.halfOpen.call(id, w.recordRequest(id, term), func() error {
		granted, err := send()
		if err == nil && !granted {
			header.ID = []byte(id)
			_, err = send()
		}
		return err
	})
	if err != nil {
		w.restartWait(id)
		return since, err
	}
	w.recordAnswer(id)
	return since, nil
}

func (w *ackTrackingTransport) allowVoting() { w.allowOnce.Do(func() { close(w.votingAllowed) }) }

// waitUntilVotingAllowed waits for allowVoting. It returns false if the transport is
// closed first.
func (w *ackTrackingTransport) waitUntilVotingAllowed() bool {
	select {
	case <-w.votingAllowed:
		return true
	case <-w.closed:
		return false
	}
}
