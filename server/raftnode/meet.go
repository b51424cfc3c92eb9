package raftnode

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"time"

	"github.com/hashicorp/raft"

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

// lives reports whether a member has an address, as far as this member knows. An
// address that belongs to no known member may be its new one.
func (n *Node) lives(member, address string) bool {
	known := false
	for _, s := range n.Servers() {
		if at, ok := n.raftAddress(s.ID); !ok || at != address {
			continue
		}
		if s.ID == member {
			return true
		}
		known = true
	}
	return !known
}

// refuse returns a reason not to talk to a member of the same history.
func (n *Node) refuse(conn net.Conn, peer memberHistory) error {
	if n.wasRemoved(peer.member) {
		return fmt.Errorf("member %s: %w", peer.member, errRemovedMember)
	}
	if err := n.speaksFor(conn, peer.member); err != nil {
		return err
	}
	if !n.runsElsewhere(peer) {
		n.refuseEpoch(peer.refused) // this member may become the leader
		return nil
	}
	return fmt.Errorf("member %s: %w", peer.member, errTwice)
}

// runsElsewhere reports whether another process than the caller answers at the address
// of the caller's member. That process is then the member, and the caller uses a copy
// of its data folder.
func (n *Node) runsElsewhere(peer memberHistory) bool {
	if peer.member == n.cfg.Identity.ID {
		return peer.run != n.run
	}
	if known, _ := n.runs.Load(peer.member); known == peer.run {
		return false
	}
	if address, ok := n.raftAddress(peer.member); ok {
		there, err := n.stream.identify(address, handshakeWait, askingWord)
		if err == nil && there.member == peer.member && there.run != peer.run {
			return true
		}
	}
	n.runs.Store(peer.member, peer.run)
	return false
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

// handleOlderHistory handles a call from a member of an older history. This member stops if it
// was recovered or restored while the others had a majority, and if it is still alone:
// nobody needs its history, and agents must not follow it.
func (n *Node) handleOlderHistory(peer memberHistory, from net.Addr) {
	own := n.epoch.Load()
	worked := peer.works != 0 && (peer.works < own || peer.refused >= own)
	if n.confirmed(worked, time.Now()) && len(n.Servers()) == 1 {
		n.stop(fmt.Errorf("%w: member %s was recovered or restored while the others of cluster %s worked; they go on in epoch %d, and this one is refused. "+
			"Fix: move %s away and run `roster join`. (Where the history of this member shall win all the same: stop all others first, then start this one)",
			ErrBesideMajority, n.cfg.Identity.Name, n.cfg.Identity.ClusterName, peer.epoch, n.cfg.Dir))
		return
	}
	n.recordConflict(Conflict{Member: peer.member, Address: hostOf(from), Epoch: peer.epoch})
}

// streamLayer is the Raft port as raft's network transport uses it.
type streamLayer struct {
	*stream
	node *Node
}

// ServerAddr implements raft.ServerAddressProvider. Raft calls it for each dial.
func (l streamLayer) ServerAddr(id raft.ServerID) (raft.ServerAddress, error) {
	if address, ok := l.node.raftAddress(string(id)); ok {
		return raft.ServerAddress(address), nil
	}
	return "", fmt.Errorf("%w: %s has no address", ErrUnknownMember, id)
}

// Dial implements raft.StreamLayer. It also reports a member that lost entries.
//
// A member's disk can go back to an older state: somebody restored a snapshot of the
// virtual machine, or the disk does not keep what it confirmed. The member then lacks
// committed entries. A leader that knows this sends them again. But if that leader had
// died, too, the cluster could have lost acknowledged writes, so an operator must know.
func (l streamLayer) Dial(target raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	n, address := l.node, string(target)
	stored := n.transport.commitIndexes() // before the peer says what it has
	conn, peer, err := l.connect(address, timeout, greetingWord)
	if err != nil {
		n.handleRefusal(address, err)
		return nil, err
	}
	if !n.lives(peer.member, address) {
		_ = conn.Close() // its acknowledgements would count for another member
		return nil, fmt.Errorf("dial member at %s: member %s answers there, which has another address", address, peer.member)
	}
	if had := stored[raft.ServerID(peer.member)]; peer.last != 0 && peer.last < had {
		n.recordConflict(Conflict{Member: peer.member, Address: address, Lost: had - peer.last})
	}
	return conn, nil
}

// sendGreeting greets on a dialled connection, and returns which member answered.
func (n *Node) sendGreeting(conn net.Conn, timeout time.Duration, word string) (memberHistory, error) {
	peer, err := n.lineage().greet(conn, timeout, word)
	// Check this first: only the member itself may say why it refuses this one.
	if other := n.speaksFor(conn, peer.member); other != nil && peer.member != "" {
		return peer, other
	}
	return peer, err
}

// answerGreeting answers on an accepted connection. If the member only asked who
// answers, the connection is not used any further.
func (n *Node) answerGreeting(conn net.Conn) (asked bool, err error) {
	peer, asked, err := n.lineage().answer(conn, handshakeWait, func(peer memberHistory) error {
		return n.refuse(conn, peer)
	})
	if errors.Is(err, errTwice) { // that process has confirmed that it ends
		n.recordConflict(Conflict{Member: peer.member, Address: hostOf(conn.RemoteAddr())})
	}
	if other, ok := errors.AsType[*otherHistoryError](err); ok && !asked && other.ahead() {
		n.handleOlderHistory(peer, conn.RemoteAddr())
	}
	return asked, err
}
