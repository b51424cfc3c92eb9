package raftnode

import (
	"time"

	"github.com/hashicorp/raft"

	"roster/server/channel"
)

// Raft's loop waits for the disk, so the library handles heartbeats beside that loop. But its handler
// changes the term and the role without a lock (hashicorp/raft#695). An old leader can then write an
// entry with its successor's term, and apply it although it was never committed. Beside a vote or a
// candidacy, the term can go back, also for a heartbeat of the current term.
//
// So the library's handler never runs, and only raft's loop changes the term and the role. This member
// itself answers a heartbeat of the current term, so that a slow disk causes no election.

// networkPort is a transport over sockets that keeps heartbeats away from the library's handler.
type networkPort struct {
	*raft.NetworkTransport
	node *Node
	// calls is what raft's loop reads. It has no buffer, so it takes a call only while the loop is idle.
	calls chan raft.RPC
}

// Consumer implements raft.Transport.
func (p *networkPort) Consumer() <-chan raft.RPC { return p.calls }

// SetHeartbeatHandler implements raft.Transport. It ignores the library's handler.
func (p *networkPort) SetHeartbeatHandler(func(raft.RPC)) {
	p.NetworkTransport.SetHeartbeatHandler(p.receiveHeartbeat)
}

// forward gives all other calls to raft's loop, until the port closes.
func (p *networkPort) forward() {
	for call := range channel.Values(p.node.stream.closing, p.NetworkTransport.Consumer()) {
		if entries, ok := call.Command.(*raft.AppendEntriesRequest); ok {
			p.node.age.hear(entries.LeaderCommitIndex, time.Now())
			entries.LeaderCommitIndex = matchedCommit(entries)
		}
		p.toLoop(call)
	}
}

// toLoop waits until raft's loop takes a call, or the port closes.
func (p *networkPort) toLoop(call raft.RPC) {
	select {
	case p.calls <- call:
	case <-p.node.stream.closing.Done():
		call.Respond(nil, raft.ErrTransportShutdown)
	}
}

// receiveHeartbeat runs in the goroutine of the heartbeat's connection.
func (p *networkPort) receiveHeartbeat(call raft.RPC) {
	request, r := call.Command.(*raft.AppendEntriesRequest), p.node.raft()
	if r == nil || request.Term != r.CurrentTerm() {
		p.node.hearTerm(request.Term)
		p.toLoop(call)
		return
	}
	if _, known := p.node.Leader(); !known {
		// Only the loop can record the leader. If it is busy, a later message does that.
		select {
		case p.calls <- call:
			return
		default:
		}
	}
	recordContact(r)
	call.Respond(&raft.AppendEntriesResponse{
		RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(p.node.cfg.Identity.ID), Addr: []byte(p.LocalAddr())},
		Term:      request.Term, LastLog: r.LastIndex(), Success: true,
	}, nil)
}

// hearTerm records the term of a heartbeat. While raft's loop waits for a hung disk, it would still name
// the leader of an older term.
func (n *Node) hearTerm(term uint64) {
	for heard := n.heardTerm.Load(); term > heard; heard = n.heardTerm.Load() {
		if n.heardTerm.CompareAndSwap(heard, term) {
			channel.Offer(n.leaderNews, raft.Observation{})
		}
	}
}
