package raftnode

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/hashicorp/raft"

	"roster/client/identity"
	"roster/fsm"
	v1 "roster/proto/roster/v1"
)

// streamLayer adapts stream to raft.StreamLayer and raft.ServerAddressProvider.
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
// A member loses committed entries if its virtual machine is reset to a snapshot, or if its
// disk drops synced writes. The leader then sends the entries again. An operator must still
// be told: if the leader had failed too, the cluster could have lost acknowledged writes.
func (l streamLayer) Dial(target raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	n, address := l.node, string(target)
	stored := n.transport.commitIndexes() // before the peer says what it has
	conn, peer, err := l.connect(address, timeout, greetingWord)
	if err != nil {
		n.handleRefusal(address, err)
		return nil, err
	}
	if !n.mayHaveAddress(peer.member, address) {
		_ = conn.Close() // its acknowledgements would count for another member
		return nil, fmt.Errorf("dial member at %s: member %s answers there, which has another address", address, peer.member)
	}
	if had := stored[raft.ServerID(peer.member)]; peer.lastIndex != 0 && peer.lastIndex < had {
		n.recordConflict(Conflict{Member: peer.member, Address: address, Lost: had - peer.lastIndex})
	}
	return conn, nil
}

// mayHaveAddress reports whether address can belong to member. It accepts an address
// that no known member has, since member may have moved there.
func (n *Node) mayHaveAddress(member, address string) bool {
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

// sendGreeting exchanges greetings on a dialled connection, and returns the peer's.
func (n *Node) sendGreeting(conn net.Conn, timeout time.Duration, word string) (greeting, error) {
	peer, err := n.ownGreeting().greet(conn, timeout, word)
	// Check the certificate before err: trust a refusal only from a verified member.
	if other := n.checkCertificate(conn, peer.member); other != nil && peer.member != "" {
		return peer, other
	}
	return peer, err
}

// answerGreeting exchanges greetings on an accepted connection. asked is true if the
// peer sent askingWord. Such a connection is not used any further.
func (n *Node) answerGreeting(conn net.Conn) (asked bool, err error) {
	peer, asked, err := n.ownGreeting().answer(conn, handshakeWait, func(peer greeting) error {
		return n.checkPeer(conn, peer)
	})
	if asked && peer.member == outsider {
		n.sendVotes(conn)
	}
	if errors.Is(err, errDuplicate) { // that process has confirmed that it ends
		n.recordConflict(Conflict{Member: peer.member, Address: hostOf(conn.RemoteAddr())})
	}
	if other, ok := errors.AsType[*otherHistoryError](err); ok && !asked && other.ahead() {
		n.handleOlderHistory(peer, conn.RemoteAddr())
	}
	return asked, err
}

// checkPeer returns an error if a peer of the same history must be refused.
func (n *Node) checkPeer(conn net.Conn, peer greeting) error {
	if n.wasRemoved(peer.member) {
		return fmt.Errorf("member %s: %w", peer.member, errRemovedMember)
	}
	if err := n.checkCertificate(conn, peer.member); err != nil {
		return err
	}
	if !n.runsElsewhere(peer) {
		n.refuseEpoch(peer.refusedEpoch) // this member may become the leader
		return nil
	}
	return fmt.Errorf("member %s: %w", peer.member, errDuplicate)
}

// wasRemoved reports whether a member was removed from the group. It requires a removal
// event, since an outdated local configuration also lacks newly added members.
func (n *Node) wasRemoved(member string) bool {
	state := n.cfg.Machine.State()
	if _, in := n.server(member); in || state.Member(member) != nil {
		return false
	}
	found, _, err := state.LastEvents(0, 1, func(e *v1.Event) bool {
		return e.GetKind() == fsm.EventMemberRemoved && e.GetMember() == member
	})
	return err == nil && len(found) > 0
}

// runsElsewhere reports whether a different process with peer's member id answers at
// that member's address. If so, peer runs from a copy of the member's data folder.
func (n *Node) runsElsewhere(peer greeting) bool {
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

// ownGreeting returns this member's greeting. Its epoch is 0 until it is known.
func (n *Node) ownGreeting() greeting {
	return greeting{
		cluster: n.cfg.Identity.ClusterID, epoch: n.epoch.Load(), member: n.cfg.Identity.ID,
		run: n.run, leaderSince: n.leaderSince(), refusedEpoch: n.refusedEpoch.Load(), lastIndex: n.lastEntry(),
	}
}

// lastEntry returns the index of this member's newest entry. While raft is starting, the
// index comes from the files. The leader may already connect then, and it checks the
// index only once per connection.
func (n *Node) lastEntry() uint64 {
	if r := n.raft(); r != nil {
		return r.LastIndex()
	}
	last, logged := n.store.LastIndex()
	kept, listed := n.snapshots.List()
	switch {
	case logged != nil || listed != nil:
		return 0 // raft finds the same fault, and the member stops
	case len(kept) > 0:
		return max(last, kept[0].Index)
	}
	return last
}

// errOtherMember means that a peer's certificate and greeting name different members.
var errOtherMember = errors.New("its certificate belongs to another member")

// checkCertificate returns an error unless the certificate on a connection belongs to the
// member that the greeting names.
func (n *Node) checkCertificate(conn net.Conn, member string) error {
	secure, ok := conn.(*tls.Conn)
	if !ok {
		return nil // without certificates, every process on this machine may speak for any member
	}
	leaf := secure.ConnectionState().PeerCertificates[0]
	who, err := identity.FromCertificate(leaf)
	if err != nil {
		return err
	}
	if err := identity.CheckRevoked(leaf, n.cfg.Machine.State().RevokedAt); err != nil {
		return err
	}
	if record := n.cfg.Machine.State().Member(member); record != nil {
		if record.GetName() != who.Name {
			return fmt.Errorf("%w: %s greets as member %s", errOtherMember, who, record.GetName())
		}
		return nil
	}
	// The local state may lack the record of a new member. If the new member is the leader,
	// only it can send that record. So accept unknown members while no leader is known.
	if _, led := n.Leader(); led {
		if _, in := n.server(member); !in {
			return fmt.Errorf("%w: %s greets as %s, which is not a member", errOtherMember, who, member)
		}
	}
	return nil
}

// Recheck closes the connections to and from members whose certificates are no longer
// accepted.
func (n *Node) Recheck(check func(chain []*x509.Certificate) error) {
	if n.stream == nil {
		return
	}
	n.stream.listener.Recheck(check)
	for conn, to := range n.stream.connections() {
		if len(to.chain) > 0 && check(to.chain) != nil {
			_ = conn.Close() // raft dials again, and the handshake says what is wrong
		}
	}
}
