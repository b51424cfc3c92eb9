package raftnode

import (
	"context"
	"fmt"

	"github.com/hashicorp/raft"
)

// Server is a member in the Raft configuration.
type Server struct {
	ID      string
	Address string
	Voter   bool
}

// AddNonvoter adds a member without a vote. The member gets the log, and can be
// promoted when it has caught up. Adding a member again changes its address.
func (n *Node) AddNonvoter(ctx context.Context, id, address string) error {
	if err := checkAddress("raft address", address); err != nil {
		return fmt.Errorf("add member %s: %w", id, err)
	}
	return n.change(ctx, "add member "+id, func() raft.Future {
		return n.raft().AddNonvoter(raft.ServerID(id), raft.ServerAddress(address), 0, 0)
	})
}

// Promote gives a vote to a member.
func (n *Node) Promote(ctx context.Context, id string) error {
	if _, err := n.leading(ctx); err != nil {
		return fmt.Errorf("promote member %s: %w", id, err)
	}
	server, ok := n.server(id)
	if !ok {
		return fmt.Errorf("promote member %s: %w", id, ErrUnknownMember)
	}
	if server.Voter {
		return nil
	}
	return n.change(ctx, "promote member "+id, func() raft.Future {
		return n.raft().AddVoter(raft.ServerID(id), raft.ServerAddress(server.Address), 0, 0)
	})
}

// Remove removes a member from the group. The caller must check that the others still
// have a majority that works. A leader that is asked to remove itself transfers its
// leadership and returns ErrNotLeader. The caller then asks the new leader. A removed
// member that is running gets a message, and stops with ErrRemoved.
func (n *Node) Remove(ctx context.Context, id string) error {
	current, err := n.leading(ctx)
	if err != nil {
		return fmt.Errorf("remove member %s: %w", id, err)
	}
	server, ok := n.server(id)
	if !ok {
		return fmt.Errorf("remove member %s: %w", id, ErrUnknownMember)
	}
	if server.Voter && len(n.Voters()) == 1 {
		return fmt.Errorf("remove member %s: %w", id, ErrLastVoter)
	}
	if id == n.cfg.Identity.ID && len(n.Voters()) > 1 {
		if err := n.Transfer(ctx, ""); err == nil {
			return fmt.Errorf("remove member %s: %w any more: it handed leadership over, ask the new leader", id, ErrNotLeader)
		}
	}
	n.waitCaughtUp(ctx, id)
	var removal raft.IndexFuture
	err = n.change(ctx, "remove member "+id, func() raft.Future {
		removal = n.raft().RemoveServer(raft.ServerID(id), 0, 0)
		return removal
	})
	n.transport.forget(raft.ServerID(id))
	if err == nil && id != n.cfg.Identity.ID {
		n.sendRemovalEntry(ctx, current, server, removal.Index())
	}
	return err
}

// change makes one change to the Raft configuration.
func (n *Node) change(ctx context.Context, doing string, start func() raft.Future) error {
	if _, err := n.leading(ctx); err != nil {
		return fmt.Errorf("%s: %w", doing, err)
	}
	err := n.wait(ctx, doing, func() error { return start().Error() })
	if err != nil && ctx.Err() != nil {
		return fmt.Errorf("%s: %w: %w", doing, ErrUnknownOutcome, err)
	}
	return fromRaft(doing, err)
}

// CaughtUp reports whether a member has nearly all committed entries. Only the leader
// knows this.
func (n *Node) CaughtUp(id string) bool {
	return n.transport.commitIndex(id)+appendAtOnce/16 >= n.CommitIndex()
}
