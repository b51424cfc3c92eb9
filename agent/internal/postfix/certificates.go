package postfix

import (
	"cmp"
	"context"
	"time"

	"roster/agent/daemon/procfs"
	"roster/agent/internal/mailcert"
	"roster/agent/internal/versions"
)

// Certificates implements mailserver.CertificateSource.
func (s *Server) Certificates(ctx context.Context) (mailcert.Files, error) {
	main, err := s.conf().Main(ctx)
	if chain := main.List("smtpd_tls_chain_files"); len(chain) > 0 {
		return mailcert.InChain(chain), err
	}
	return cmp.Or(mailcert.Pair(main["smtpd_tls_eccert_file"], main["smtpd_tls_eckey_file"]), mailcert.Pair(main["smtpd_tls_cert_file"], main["smtpd_tls_key_file"])), err
}

// ReloadCertificate implements mailserver.Reloader.
func (s *Server) ReloadCertificate(ctx context.Context) error {
	return s.daemon.Runner().Run(ctx, []string{"postfix", "-c", s.conf().Folder(), "reload"})
}

// LastReload implements mailserver.ReloadClock.
func (*Server) LastReload(master procfs.ID) time.Time { return versions.ChildStart(master, "qmgr") }
