package raftnode

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"roster/server/channel"
)

// selfQueryInterval is how often a member asks which process answers at its own address.
const selfQueryInterval = 2 * time.Second

// queryPeers greets all members at startup, before this member asks for votes. The
// answers show whether this member was removed, belongs to an old history, or already
// runs in another process. Afterwards, queryPeers regularly checks which process answers
// at this member's address, since two copies may have started at the same time.
func (n *Node) queryPeers(ctx context.Context) error {
	defer n.transport.allowVoting()
	if n.stream == nil {
		return nil
	}
	// Members that do not answer must not delay the election of a leader.
	late := time.AfterFunc(2*n.stream.dialer.Timeout, n.transport.allowVoting)
	n.askAll(greetingWord)
	late.Stop()
	n.transport.allowVoting()
	return every(ctx, selfQueryInterval, func() error {
		n.askOne(n.cfg.Identity.ID, askingWord)
		return nil
	})
}

// askAll calls askOne for every member of the group, including this one.
func (n *Node) askAll(word string) []greeting {
	return channel.AskAll(n.Servers(), func(s Server) greeting { return n.askOne(s.ID, word) })
}

// askOne greets member id, and stops this member if the answer shows that it must not
// run. It returns the peer's greeting, or the zero value after an error or a refusal.
func (n *Node) askOne(id, word string) greeting {
	address, ok := n.raftAddress(id)
	if !ok {
		return greeting{}
	}
	peer, err := n.stream.identify(address, handshakeWait, word)
	switch {
	case err != nil:
		if word == greetingWord {
			n.handleRefusal(address, err)
		}
		return greeting{}
	case peer.member == n.cfg.Identity.ID && peer.run != n.run:
		n.stop(n.duplicateError())
	default:
		n.refuseEpoch(peer.refusedEpoch)
	}
	return peer
}

// othersHaveLeader reports whether another member of this history has a leader.
func (n *Node) othersHaveLeader() bool {
	return n.stream != nil && slices.ContainsFunc(n.askAll(askingWord), func(peer greeting) bool {
		return peer.member != n.cfg.Identity.ID && peer.leaderSince != 0
	})
}

// duplicateError returns the error for when another process already runs as this member.
func (n *Node) duplicateError() error {
	address, _ := n.raftAddress(n.cfg.Identity.ID)
	return fmt.Errorf("%w: member %s (%s) runs already, and answers at %s. %s is a copy of its data folder, and both would vote. "+
		"Fix: to make a further member here, move %[5]s away and run `roster join` with a name and addresses of its own; to move the member here, stop the other process first",
		ErrDuplicateProcess, n.cfg.Identity.Name, n.cfg.Identity.ID, cmp.Or(address, n.cfg.Identity.RaftAddress), n.cfg.Dir)
}

// handleRefusal handles an error from greeting a peer. It stops this member if it was
// removed, is a duplicate, or belongs to a superseded history. Such a member would
// otherwise ask for votes forever.
func (n *Node) handleRefusal(address string, err error) {
	var e *otherHistoryError
	switch {
	case errors.Is(err, errRemovedMember):
		n.stop(n.markRemoved())
	case errors.Is(err, errDuplicate):
		n.stop(n.duplicateError())
	case errors.As(err, &e) && e.behind():
		if n.ownHistoryContinues(e.peer) {
			n.recordConflict(Conflict{Member: e.peer.member, Address: address, Epoch: e.peer.epoch})
			return
		}
		n.stop(fmt.Errorf("%w: the member at %s says that cluster %s was recovered or restored without member %s. "+
			"Fix: if that was intended, move %s away and run `roster join`; if not, stop the member at %[2]s and start this one again",
			ErrSuperseded, address, n.cfg.Identity.ClusterName, n.cfg.Identity.Name, n.cfg.Dir))
	}
}

// ownHistoryContinues reports whether this member should keep running although a newer
// history exists. That is the case if its own group has a leader now, or had a leader
// when the newer history began, even if all members have restarted since.
func (n *Node) ownHistoryContinues(newer greeting) bool {
	if newer.epoch <= n.refusedEpoch.Load() {
		return true
	}
	since := n.leaderSince()
	if since != 0 && since < newer.epoch || n.periods.covers(newer.epoch, 2*n.leaderlessTimeout()) {
		n.refuseEpoch(newer.epoch)
		return true
	}
	return since != 0 || n.othersHaveLeader()
}

// addressWait bounds one attempt to reach an address.
const addressWait = time.Second

// RunAt returns the run id of the process that answers for a member at a raft address.
// It is empty if no process of that member answers.
func (n *Node) RunAt(ctx context.Context, member, address string) string {
	if n.waitStarted(ctx) != nil || n.stream == nil {
		return ""
	}
	var peer greeting // after an error, the call may still write it
	err := n.wait(ctx, "try raft address", func() (err error) {
		peer, err = n.stream.identify(address, addressWait, askingWord)
		return err
	})
	if err != nil || peer.member != member {
		return ""
	}
	return peer.run
}
