package server

import (
	"context"
	"errors"
	"fmt"
	"net"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/test/bufconn"

	"roster/client/identity"
	"roster/server/http"
	"roster/server/rpc"
)

// web is a member's HTTP port, and the gRPC server in memory that answers its requests.
type web struct {
	inner  *grpc.Server
	memory *bufconn.Listener
	conn   *grpc.ClientConn
	port   *http.Server
}

const webBuffer = 64 << 10

// openWeb opens the HTTP port at an address, unless that is empty.
func (m *Member) openWeb(listen string) (err error) {
	if listen == "" {
		return nil
	}
	config := http.Config{
		RevokedAt: m.revokedOrFormer,
		Listen:    listen, ClusterName: m.identity.ClusterName, Collect: m.metrics, Ready: m.notReady, Logger: m.log,
	}
	if m.cfg.secure() {
		if config.TLS, err = identity.WebTLS(m.cfg.TLS, m.identity.ClusterName); err != nil {
			return err
		}
		m.watchCertificates(config.TLS)
	} else if err := onlyLoopback(listen); err != nil {
		return err
	}
	w := &web{memory: bufconn.Listen(webBuffer)}
	w.inner = m.newAPIServer(nil, true)
	w.conn, err = grpc.NewClient("passthrough:///memory",
		grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) { return w.memory.DialContext(ctx) }),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(64<<20)))
	if err != nil {
		return fmt.Errorf("reach the API in memory: %w", err)
	}
	config.API = w.conn
	if w.port, err = http.New(config); err != nil {
		_ = w.conn.Close() // nothing was called
		return err
	}
	m.web = w
	return nil
}

// serveWeb answers on the HTTP port until ctx ends.
func (m *Member) serveWeb(ctx context.Context) error {
	w := m.web
	if w == nil {
		return nil
	}
	served := make(chan error, 1)
	go func() { served <- w.inner.Serve(w.memory) }()
	err := w.port.Run(ctx)
	_ = w.conn.Close() // the HTTP port, its only user, has stopped
	w.inner.Stop()
	if failed := <-served; failed != nil && err == nil && !errors.Is(failed, grpc.ErrServerStopped) {
		err = fmt.Errorf("serve the API in memory: %w", failed)
	}
	return err
}

func (w *web) close() {
	if w != nil {
		_ = w.port.Close() // nothing was served
		_ = w.conn.Close() // nothing was called
	}
}

// HTTPAddress returns the address of the HTTP port. It is empty if there is no such
// port.
func (m *Member) HTTPAddress() string {
	if m.web == nil {
		return ""
	}
	return m.web.port.Address()
}

// notReady returns the reason why /readyz must fail, or "" if the member is ready.
func (m *Member) notReady() string {
	if !m.leader.HasLeader() {
		return "this member knows no leader: it answers with what it knew last"
	}
	if m.raft.CatchingUp() {
		return "this member is catching up with the leader"
	}
	return ""
}

// metrics returns the metrics about this member alone.
func (m *Member) metrics() http.MemberMetrics {
	pace := rpc.PaceOf(m.raft)
	return http.MemberMetrics{
		Cluster: m.identity.ClusterName, Member: m.identity.Name, Version: m.cfg.Version, Sessions: len(m.hub.Sessions()),
		Identity: m.uri(), CertificateEnd: m.certificateEnd(),
		LeaderChanges: pace.Changes, SlowestAnswer: pace.Slowest,
	}
}
