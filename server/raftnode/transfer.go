package raftnode

import (
	"context"
	"errors"
	"fmt"

	"github.com/hashicorp/raft"
)

// A leader refuses all writes during a leadership transfer. Raft waits for the target
// member, for up to ten seconds if the target's disk hangs. So a member can be the
// target only if it currently answers within the election timeout.

// Transfer transfers the leadership to a member. If id is empty, it takes the member that
// has the most committed entries. After an interrupted transfer, a leader may refuse all
// writes. It then stops with ErrTransferStuck.
func (n *Node) Transfer(ctx context.Context, id string) error {
	if _, err := n.leading(ctx); err != nil {
		return fmt.Errorf("transfer leadership: %w", err)
	}
	if id == n.cfg.Identity.ID {
		return nil
	}
	err := n.wait(ctx, "hand over", func() error { return n.transfer(id) })
	if errors.Is(err, raft.ErrLeadershipTransferInProgress) {
		n.transferRefused(err)
	}
	switch {
	case err == nil:
		return nil
	case errors.Is(err, ErrUnknownMember), errors.Is(err, ErrNotHandedOver):
		return fmt.Errorf("transfer leadership: %w", err)
	case errors.Is(err, raft.ErrNotLeader):
		return fromRaft("transfer leadership", err)
	default:
		return fmt.Errorf("transfer leadership: %w: %w; try again", ErrNotHandedOver, err)
	}
}

func (n *Node) transfer(id string) error {
	to, err := n.successor(id)
	if err != nil {
		return err
	}
	return n.raft().LeadershipTransferToServer(raft.ServerID(to.ID), raft.ServerAddress(to.Address)).Error()
}

// successor returns member id if it can take over the leadership. If id is empty, it
// returns the responsive voter with the most committed entries.
func (n *Node) successor(id string) (best Server, err error) {
	silent, timeout := n.unanswered(), n.timeout.current()
	err = fmt.Errorf("%w: no other member has a vote", ErrNotHandedOver)
	if id != "" {
		err = fmt.Errorf("%w: %s", ErrUnknownMember, id)
	}
	for _, s := range n.Servers() {
		switch {
		case s.ID == n.cfg.Identity.ID, id != "" && s.ID != id, id == "" && !s.Voter:
		case !s.Voter:
			err = fmt.Errorf("%w: member %s has no vote yet", ErrNotHandedOver, s.ID)
		case silent[s.ID] >= timeout || n.transport.busyFor(s.ID) >= timeout:
			err = fmt.Errorf("%w: member %s does not answer in time", ErrNotHandedOver, s.ID)
		case best.ID == "" || n.transport.commitIndex(s.ID) > n.transport.commitIndex(best.ID):
			best = s
		}
	}
	if best.ID == "" {
		return best, err
	}
	return best, nil
}

// withinElection runs call, and waits for it for at most one election timeout.
func (n *Node) withinElection(doing string, call func() error) error {
	ctx, cancel := context.WithTimeout(context.Background(), n.timeout.current())
	defer cancel()
	return n.wait(ctx, doing, call)
}
