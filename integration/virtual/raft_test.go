package virtual

import (
	"errors"
	"io"
	"slices"
	"time"

	"github.com/hashicorp/raft"
)

// raftPort gives the messages of Raft the latency and the cuts of the world's network.
type raftPort struct {
	*raft.InmemTransport
	w *world
}

var errLost = errors.New("the message is lost")

// exchange sends a request and returns its answer. If only the way back is cut, the request has its effect.
func (p raftPort) exchange(target raft.ServerAddress, deliver func() error) error {
	if !p.travels(p.LocalAddr(), target) {
		return errLost
	}
	err := deliver()
	if !p.travels(target, p.LocalAddr()) {
		return errLost
	}
	return err
}

// travels waits while a message is on its way, and reports whether it arrives.
func (p raftPort) travels(from, to raft.ServerAddress) bool {
	name := func(address raft.ServerAddress) string {
		return p.w.members[slices.IndexFunc(p.w.members, func(m *member) bool { return m.raft == string(address) })].name
	}
	time.Sleep(p.w.story.Cluster.Latency)
	return !p.w.net.Drops(name(from), name(to))
}

func (p raftPort) AppendEntries(id raft.ServerID, target raft.ServerAddress, request *raft.AppendEntriesRequest, answer *raft.AppendEntriesResponse) error {
	return p.exchange(target, func() error { return p.InmemTransport.AppendEntries(id, target, request, answer) })
}

func (p raftPort) RequestVote(id raft.ServerID, target raft.ServerAddress, request *raft.RequestVoteRequest, answer *raft.RequestVoteResponse) error {
	return p.exchange(target, func() error { return p.InmemTransport.RequestVote(id, target, request, answer) })
}

func (p raftPort) RequestPreVote(id raft.ServerID, target raft.ServerAddress, request *raft.RequestPreVoteRequest, answer *raft.RequestPreVoteResponse) error {
	return p.exchange(target, func() error { return p.InmemTransport.RequestPreVote(id, target, request, answer) })
}

func (p raftPort) TimeoutNow(id raft.ServerID, target raft.ServerAddress, request *raft.TimeoutNowRequest, answer *raft.TimeoutNowResponse) error {
	return p.exchange(target, func() error { return p.InmemTransport.TimeoutNow(id, target, request, answer) })
}

func (p raftPort) InstallSnapshot(id raft.ServerID, target raft.ServerAddress, request *raft.InstallSnapshotRequest, answer *raft.InstallSnapshotResponse, data io.Reader) error {
	return p.exchange(target, func() error { return p.InmemTransport.InstallSnapshot(id, target, request, answer, data) })
}
