package raftnode

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"

	"roster/client/identity"
)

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
			return fmt.Errorf("%w: %s greets as %s, which is no member", errOtherMember, who, member)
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
