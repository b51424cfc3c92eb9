package dovecot

import (
	"cmp"
	"context"
	"strings"
	"time"

	"roster/agent/daemon/procfs"
	"roster/agent/internal/mailcert"
	"roster/agent/internal/versions"
)

// Certificates implements mailserver.CertificateSource.
func (s *Server) Certificates(ctx context.Context) (mailcert.Files, error) {
	all, err := s.conf().Written(ctx)
	path := func(key string) string { return strings.TrimPrefix(all.Get(key), "<") }
	return cmp.Or(mailcert.Pair(path("ssl_cert"), path("ssl_key")), mailcert.Pair(path("ssl_server_cert_file"), path("ssl_server_key_file"))), err
}

// ReloadCertificate implements mailserver.Reloader.
func (s *Server) ReloadCertificate(ctx context.Context) error {
	return s.daemon.Runner().Run(ctx, s.Tool("doveadm", "reload"))
}

// ReloadCuts implements mailserver.ReloadGuard.
func (s *Server) ReloadCuts(ctx context.Context) (fix string, _ error) {
	is, err := s.conf().Named(ctx, "shutdown_clients")
	if err != nil || is.Get("shutdown_clients") == "no" {
		return "", err
	}
	return "set `shutdown_clients = no` in Dovecot's config", nil
}

// LastReload implements mailserver.ReloadClock. The process config starts only with the next client.
func (*Server) LastReload(master procfs.ID) time.Time { return versions.ChildStart(master, "log") }
