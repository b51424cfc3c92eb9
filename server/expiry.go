package server

import (
	"context"
	"crypto/tls"
	"slices"
	"sync"
	"time"

	"roster/client/identity"
	"roster/fsm"
	"roster/proto/pause"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/rpc"
	"roster/server/trust/authority"
)

// watchCertificates passes each verified client certificate to the expiry watcher.
func (m *Member) watchCertificates(port *tls.Config) {
	usual := port.GetConfigForClient
	port.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		config, err := usual(hello) // a new config for each connection
		if err != nil || config.VerifyConnection == nil {
			return config, err
		}
		verify := config.VerifyConnection
		config.VerifyConnection = func(state tls.ConnectionState) error {
			err := verify(state)
			if err == nil && len(state.PeerCertificates) > 0 {
				m.expiry.See(state.PeerCertificates[0])
			}
			return err
		}
		return config, nil
	}
}

// watchExpiry warns before certificates expire, and if keys are exposed. It rereads this
// member's certificate files every minute, since the files may be replaced.
func (m *Member) watchExpiry(ctx context.Context) error {
	if !m.cfg.secure() {
		return nil
	}
	var files sync.WaitGroup
	defer files.Wait()
	files.Go(func() {
		var exposed []string
		for ok := true; ok; ok = pause.For(ctx, time.Minute) {
			exposed = m.warnOfExposedKeys(exposed)
			for _, c := range m.cfg.TLS.Certificates() {
				m.expiry.See(c)
			}
		}
	})
	return m.expiry.Run(ctx)
}

// warnOfExposedKeys logs the key files that all users of the host may read, except those
// in known. It returns all of them.
func (m *Member) warnOfExposedKeys(known []string) []string {
	exposed := identity.Exposed(append(authority.KeyFiles(m.cfg.Dir), m.cfg.TLS.Key)...)
	for _, path := range exposed {
		if !slices.Contains(known, path) {
			m.log.Warn("everybody on this host can read or change a secret key; fix: chmod 600 "+path, "file", path)
		}
	}
	return exposed
}

func (m *Member) noteCertificate(ctx context.Context, c *v1.ExpiringCertificate) error {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	_, err := rpc.Accepted(m.leader.Propose(ctx, m.uri(), "", fsm.Command(&storev1.NoteCertificate{Certificate: c})))
	return err
}

// certificateEnd returns when this member's certificate expires, or the zero time if the
// member has no certificate.
func (m *Member) certificateEnd() time.Time {
	leaf, err := m.cfg.TLS.Leaf()
	if err != nil {
		return time.Time{}
	}
	return leaf.NotAfter
}
