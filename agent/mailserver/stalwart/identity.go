package stalwart

import (
	"context"
	"errors"

	"roster/agent/mailserver/stalwart/control"
	filev1 "roster/proto/roster/file/v1"
)

// CertificateFiles returns the files of Stalwart's default certificate. They are empty if its
// database has the certificate.
func (d *Driver) CertificateFiles(ctx context.Context) (certificate, key string, err error) {
	return control.CertificateFiles(ctx, d.local.API(d.local.Current(ctx)))
}

// ReloadCertificate makes all Stalwarts of the store read their certificates again.
func (d *Driver) ReloadCertificate(ctx context.Context) error {
	return d.local.API(d.local.Current(ctx)).Act(ctx, "ReloadTlsCertificates")
}

// Sender returns how Stalwart appears to receivers. An unspecified address leaves the choice to the
// kernel. The result is nil if Stalwart does not answer. An error beside a result says what it may lack.
func (d *Driver) Sender(ctx context.Context) (*filev1.SenderConfig, error) {
	p := d.local.Current(ctx)
	if p.PID == 0 { // another program may have the port, and must not get the password
		return nil, errors.New("Stalwart does not run")
	}
	return control.Sender(ctx, p, d.local.API(p))
}

// CertificateFiles is like Driver.CertificateFiles.
func (f *Foreign) CertificateFiles(ctx context.Context) (certificate, key string, err error) {
	return f.d.CertificateFiles(ctx)
}

// ReloadCertificate is like Driver.ReloadCertificate.
func (f *Foreign) ReloadCertificate(ctx context.Context) error { return f.d.ReloadCertificate(ctx) }

// Sender is like Driver.Sender.
func (f *Foreign) Sender(ctx context.Context) (*filev1.SenderConfig, error) { return f.d.Sender(ctx) }
