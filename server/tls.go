package server

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"roster/client/identity"
	"roster/internal/slice"
	"roster/internal/thishost"
	"roster/proto/hostport"
	"roster/proto/pause"
	"roster/server/trust/accept"
	"roster/server/trust/authority"
	"roster/server/trust/party"
)

// ErrWithoutCertificates means that a member ran with certificates before, and was now
// started without them.
var ErrWithoutCertificates = errors.New("certificates are missing")

// certificates holds the TLS settings of a member's ports. All of them are nil for a
// member on loopback without certificates.
type certificates struct{ api, raft, client *tls.Config }

func (m *Member) certificates() (c certificates, err error) {
	if !m.cfg.secure() {
		return c, nil
	}
	cluster := m.identity.ClusterName
	if err = m.cfg.TLS.CheckMember(cluster, m.identity.Name); err != nil {
		return c, err
	}
	if c.api, err = identity.JoinableTLS(m.cfg.TLS, cluster); err != nil {
		return c, err
	}
	// An agent's certificate comes from the same authority, but an agent must not speak
	// Raft.
	if c.raft, err = identity.ServerTLS(m.cfg.TLS, cluster, identity.Member); err != nil {
		return c, err
	}
	m.watchCertificates(c.api)
	if c.client, err = identity.ClientTLS(m.cfg.TLS, cluster); err != nil {
		return c, err
	}
	c.client = identity.RefuseRevoked(c.client, m.revokedAt)
	return c, nil
}

// onlyMembers returns an error unless the other side of a Raft connection is a member
// of this cluster.
func (m *Member) onlyMembers(state tls.ConnectionState) error {
	// The certificate chain is already verified. For incoming connections, crypto/tls
	// does it. For outgoing ones, ClientTLS has its own check, which leaves
	// VerifiedChains empty.
	if len(state.PeerCertificates) == 0 {
		return identity.ErrNoCertificate
	}
	peer, err := identity.FromCertificate(state.PeerCertificates[0])
	if err != nil {
		return err
	}
	if peer.Role != identity.Member || peer.Cluster != m.identity.ClusterName {
		return fmt.Errorf("%s must not speak Raft: only members of %s do", peer, m.identity.ClusterName)
	}
	return nil
}

// mayLackCertificates returns an error if the member needs certificates.
func (m *Member) mayLackCertificates(address string) error {
	if m.identity.Certificates {
		return fmt.Errorf("member %s of cluster %s: %w: it has run with some, and without them nobody would have to prove who they are; name them with --ca, --cert and --key. (Where the whole cluster shall go without, on loopback, delete the line `certificates` in %s on every member)",
			m.identity.Name, m.identity.ClusterName, ErrWithoutCertificates, filepath.Join(m.cfg.Dir, "member.json"))
	}
	return cmp.Or(onlyLoopback(address), onlyLoopback(cmp.Or(m.cfg.RaftListen, m.identity.RaftAddress)))
}

// isOpenToHost reports whether every account on this host is an admin, and this member has not created
// the cluster that way. A network in memory has no such accounts.
func (m *Member) isOpenToHost() bool {
	return !m.cfg.secure() && !m.cfg.Dev && !m.identity.NoCertificates && m.cfg.Network.Listen == nil
}

// readableKeys returns this member's secret keys that every account on its host can read.
func (m *Member) readableKeys() []string {
	if !m.cfg.secure() {
		return nil
	}
	return slice.Filter(append(authority.KeyFiles(m.cfg.Dir), m.cfg.TLS.Key), thishost.ReadableByAll)
}

func onlyLoopback(address string) error {
	if _, _, err := hostport.Split(address); err != nil {
		return fmt.Errorf("address %w", err)
	}
	if hostport.IsLoopback(address) {
		return nil
	}
	return fmt.Errorf("address %s is not loopback: without certificates only loopback is accepted; make some with `roster certs` and name them with --ca, --cert, --key", address)
}

// recheckEvery is how often a member checks the certificates of open connections.
const recheckEvery = time.Second

// recheckRegularly checks the open connections until ctx ends.
func (m *Member) recheckRegularly(ctx context.Context) error {
	for ; m.cfg.secure() && ctx.Err() == nil; pause.For(ctx, recheckEvery) {
		m.recheckConnections()
	}
	return nil
}

// recheckConnections closes connections whose certificates were revoked, have expired, or come
// from an authority that is no longer trusted.
func (m *Member) recheckConnections() {
	m.recheckMu.Lock()
	defer m.recheckMu.Unlock()
	state := m.machine.State()
	valid := m.recheck.Begin(time.Now())
	check := func(chain []*x509.Certificate) error {
		if err := valid(chain); err != nil {
			return err
		}
		return identity.CheckRevoked(chain[0], state.RevokedAt)
	}
	if port, ok := m.listener.(*accept.Listener); ok {
		port.Recheck(check)
	}
	if m.web != nil {
		m.web.port.Recheck(check)
	}
	m.raft.Recheck(check)
}

func (m *Member) revokedAt(who string) time.Time { return m.machine.State().RevokedAt(who) }

// revokedOrFormer is like revokedAt, but it also covers all certificates of a member from
// before the last restore or recovery. The HTTP port uses it for pages that call no method.
func (m *Member) revokedOrFormer(who string) time.Time {
	if name, ok := strings.CutPrefix(who, "member/"); ok && m.signer != nil && party.Former(m.machine.State(), name) {
		return time.Now()
	}
	return m.revokedAt(who)
}
