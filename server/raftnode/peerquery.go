package raftnode

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"roster/server/parallel"
)

// meetEvery is how often a member asks which process answers at its own address.
const meetEvery = 2 * time.Second

// meet lets a starting member talk to all others once before it asks for votes. Their
// answers say whether it was removed, whether its cluster continued without it, and
// whether another process runs as the same member. After that, it regularly asks which
// process answers at its own address, since two copies may have started at the same
// time.
func (n *Node) meet(ctx context.Context) error {
	defer n.transport.meetDone()
	if n.stream == nil {
		return nil
	}
	// Members that do not answer must not delay the election of a leader.
	late := time.AfterFunc(2*n.stream.dialer.Timeout, n.transport.meetDone)
	n.askAll(greetingWord)
	late.Stop()
	n.transport.meetDone()
	return every(ctx, meetEvery, func() error {
		n.askOne(n.cfg.Identity.ID, askingWord)
		return nil
	})
}

// askAll calls askOne for every member of the group, including this one.
func (n *Node) askAll(word string) []memberHistory {
	return parallel.Ask(n.Servers(), func(s Server) memberHistory { return n.askOne(s.ID, word) })
}

// askOne asks who answers at a member's address, and acts on what the answer says about
// this member. The result is empty unless a member of the same history answers.
func (n *Node) askOne(id, word string) memberHistory {
	address, ok := n.raftAddress(id)
	if !ok {
		return memberHistory{}
	}
	peer, err := n.stream.identify(address, handshakeWait, word)
	switch {
	case err != nil:
		if word == greetingWord {
			n.handleRefusal(address, err)
		}
		return memberHistory{}
	case peer.member == n.cfg.Identity.ID && peer.run != n.run:
		n.stop(n.twice())
	default:
		n.refuseEpoch(peer.refused)
	}
	return peer
}

// othersWork reports whether another member of this history has a leader.
func (n *Node) othersWork() bool {
	return n.stream != nil && slices.ContainsFunc(n.askAll(askingWord), func(peer memberHistory) bool {
		return peer.member != n.cfg.Identity.ID && peer.works != 0
	})
}

// twice returns the error for a process if another one answers at its member's address.
func (n *Node) twice() error {
	address, _ := n.raftAddress(n.cfg.Identity.ID)
	return fmt.Errorf("%w: member %s (%s) runs already, and answers at %s. %s is a copy of its data folder, and both would vote. "+
		"Fix: to make a further member here, move %[5]s away and run `roster join` with a name and addresses of its own; to move the member here, stop the other process first",
		ErrTwice, n.cfg.Identity.Name, n.cfg.Identity.ID, cmp.Or(address, n.cfg.Identity.RaftAddress), n.cfg.Dir)
}

// handleRefusal handles the reason why another member refused this one. It stops this
// member if the cluster continued without it. Otherwise this member would ask for votes
// forever.
func (n *Node) handleRefusal(address string, err error) {
	var e *otherHistoryError
	switch {
	case errors.Is(err, errRemovedMember):
		n.stop(n.removed())
	case errors.Is(err, errTwice):
		n.stop(n.twice())
	case errors.As(err, &e) && e.behind():
		if n.ownHistoryContinues(e.peer) {
			n.recordConflict(Conflict{Member: e.peer.member, Address: address, Epoch: e.peer.epoch})
			return
		}
		n.stop(fmt.Errorf("%w: the member at %s says that cluster %s was recovered or restored: it is in epoch %d now, member %s still in %d. "+
			"Fix: if that was intended, move %s away and run `roster join`; if not, stop the member at %[2]s and start this one again",
			ErrSuperseded, address, n.cfg.Identity.ClusterName, e.peer.epoch, n.cfg.Identity.Name, e.own.epoch, n.cfg.Dir))
	}
}

// ownHistoryContinues reports whether this member's history continues although a newer one began.
// It does if a majority works in it, or did so when the newer one began. All members
// may have restarted since then.
func (n *Node) ownHistoryContinues(newer memberHistory) bool {
	if newer.epoch <= n.refused.Load() {
		return true
	}
	since := n.worksSince()
	if since != 0 && since < newer.epoch || n.works.through(newer.epoch, 2*n.silence()) {
		n.refuseEpoch(newer.epoch)
		return true
	}
	return since != 0 || n.othersWork()
}

// addressWait bounds one attempt to reach an address.
const addressWait = time.Second

// RunAt returns the run id of the process that answers for a member at a raft address.
// It is empty if no process of that member answers.
func (n *Node) RunAt(ctx context.Context, member, address string) string {
	if n.running(ctx) != nil || n.stream == nil {
		return ""
	}
	var peer memberHistory // after an error, the call may still write it
	err := n.wait(ctx, "try raft address", func() (err error) {
		peer, err = n.stream.identify(address, addressWait, askingWord)
		return err
	})
	if err != nil || peer.member != member {
		return ""
	}
	return peer.run
}
