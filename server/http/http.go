// Package http serves a member's HTTP port: the web page, the public API as JSON, its
// OpenAPI description, metrics and health.
//
// The package forwards every API call, with the caller's identity, to the member's
// in-memory gRPC server. So HTTP and gRPC have the same access rules. They use separate
// ports, since a shared port would halve the throughput of gRPC.
//
// The package must not know Raft or the commands of the state machine. Start reading
// at New and routes. Everything exported is safe for concurrent use.
package http

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"time"

	"google.golang.org/grpc"

	v1 "roster/proto/roster/v1"
	"roster/server/trust/accept"
)

// Config configures a Server.
type Config struct {
	// Listen is the address of the port, host:port. Required.
	Listen string
	// TLS is nil on loopback without certificates. The port asks for client
	// certificates. Metrics and API calls need one, the other pages do not.
	TLS *tls.Config
	// ClusterName is the cluster that callers must belong to.
	ClusterName string
	// RevokedAt returns when the certificates of a party were last revoked. Required
	// with TLS.
	RevokedAt func(party string) time.Time
	// API is the member's gRPC server, in memory. Required.
	API grpc.ClientConnInterface
	// Collect returns the metrics that the status does not have. Required.
	Collect func() MemberMetrics
	// Ready returns the reason why /readyz must fail, or "" if the member is ready. Required.
	Ready  func() string
	Logger *slog.Logger
}

// These are the limits for one request.
const (
	maxBody         = 4 << 20
	maxHeader       = 16 << 10
	readTimeout     = 10 * time.Second // a header, or a body
	writeTimeout    = 30 * time.Second // one write of an answer
	idleTimeout     = 2 * time.Minute
	shutdownTimeout = 2 * time.Second
)

// Validate reports every fault at once.
func (c Config) Validate() error {
	var faults []error
	if c.Listen == "" {
		faults = append(faults, errors.New("http: Listen is missing"))
	}
	if c.API == nil || c.Collect == nil || c.Ready == nil {
		faults = append(faults, errors.New("http: API, Collect and Ready are needed"))
	}
	return errors.Join(faults...)
}

// Server is the HTTP port of a member.
type Server struct {
	listener net.Listener
	port     *accept.Listener // nil without TLS
	http     *http.Server
}

// New opens the port. Requests are served only after Run was called.
func New(cfg Config) (*Server, error) {
	cfg.Logger = cmp.Or(cfg.Logger, slog.New(slog.DiscardHandler))
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	routes, err := cfg.routes()
	if err != nil {
		return nil, err
	}
	listener, err := net.Listen("tcp", cfg.Listen)
	if err != nil {
		return nil, fmt.Errorf("listen for HTTP on %s: %w: is another member running, or the port taken? (--http-listen)", cfg.Listen, err)
	}
	var port *accept.Listener
	if cfg.TLS != nil {
		config := cfg.TLS.Clone()
		config.ClientAuth = tls.VerifyClientCertIfGiven
		config.NextProtos = []string{"h2", "http/1.1"}
		port = accept.New(listener, cfg.Logger)
		listener = tls.NewListener(port, config)
	}
	return &Server{listener: listener, port: port, http: &http.Server{
		Handler: routes, ReadHeaderTimeout: readTimeout, IdleTimeout: idleTimeout, MaxHeaderBytes: maxHeader, ConnState: markProven,
		ErrorLog: slog.NewLogLogger(cfg.Logger.Handler(), slog.LevelDebug),
	}}, nil
}

// Address returns the address on which the server listens.
func (s *Server) Address() string { return s.listener.Addr().String() }

// Recheck closes the connections whose certificates are no longer accepted.
func (s *Server) Recheck(check func(chain []*x509.Certificate) error) {
	if s.port != nil {
		s.port.Recheck(check)
	}
}

// Close closes the port. Use it only if Run is never called.
func (s *Server) Close() error { return s.listener.Close() }

// Run serves until ctx ends. Then it gives open calls two seconds to end, and closes
// all streams.
func (s *Server) Run(ctx context.Context) error {
	failed := make(chan error, 1)
	go func() { failed <- s.http.Serve(s.listener) }()
	select {
	case <-ctx.Done():
		limited, cancel := context.WithTimeout(context.WithoutCancel(ctx), shutdownTimeout)
		defer cancel()
		if s.http.Shutdown(limited) != nil {
			_ = s.http.Close() // streams do not end by themselves
		}
		if err := <-failed; !errors.Is(err, http.ErrServerClosed) {
			return fmt.Errorf("serve HTTP on %s: %w", s.Address(), err)
		}
		return nil
	case err := <-failed:
		return fmt.Errorf("serve HTTP on %s: %w", s.Address(), err)
	}
}

// routes returns the handler for all paths of the port.
func (c Config) routes() (http.Handler, error) {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /healthz", document(plainText, []byte("ok\n")))
	mux.HandleFunc("GET /readyz", c.readyz)
	mux.Handle("GET /metrics", c.requireClusterCaller(requireRole(v1.ClusterService_GetStatus_FullMethodName, c.metrics())))
	mux.HandleFunc("GET /openapi.json", c.openAPI)
	mux.HandleFunc("GET /alerts.rules.yaml", document("application/yaml", alertRules))
	mux.HandleFunc("GET /grafana.json", document("application/json", grafanaDashboard))
	err := routePage(mux, c.API, c.requireClusterCaller)
	return withDeadlines(c.sameHost(mux)), err
}
