package server

import (
	"context"
	"crypto/tls"
	"sync"
	"time"

	"roster/fsm"
	"roster/proto/pause"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/rpc"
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

// watchExpiry warns before certificates expire. It rereads this
// member's certificate files every minute, since the files may be replaced.
func (m *Member) watchExpiry(ctx context.Context) error {
	if !m.cfg.secure() {
		return nil
	}
	var files sync.WaitGroup
	defer files.Wait()
	files.Go(func() {
		for ok := true; ok; ok = pause.For(ctx, time.Minute) {
			for _, c := range m.cfg.TLS.Certificates() {
				m.expiry.See(c)
			}
		}
	})
	return m.expiry.Run(ctx)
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
