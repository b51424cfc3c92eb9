package stalwart

import (
	"context"
	"errors"

	filev1 "roster/proto/roster/file/v1"
)

// CertificateFiles returns the files of Stalwart's default certificate. They are empty if its
// database has the certificate.
func (d *Driver) CertificateFiles(ctx context.Context) (certificate, key string, err error) {
	v, a, err := d.reach(ctx, d.local.Current(ctx))
	if err != nil {
		return "", "", err
	}
	return v.CertificateFiles(ctx, a)
}

// ReloadCertificate makes all Stalwarts of the store read their certificates again.
func (d *Driver) ReloadCertificate(ctx context.Context) error {
	v, a, err := d.reach(ctx, d.local.Current(ctx))
	if err != nil {
		return err
	}
	return v.ReloadCertificate(ctx, a)
}

// Sender returns how Stalwart appears to receivers. An unspecified address leaves the choice to the
// kernel. The result is nil if Stalwart does not answer. An error beside a result says what it may lack.
func (d *Driver) Sender(ctx context.Context) (*filev1.SenderConfig, error) {
	p := d.local.Current(ctx)
	if p.PID == 0 { // another program may have the port, and must not get the password
		return nil, errors.New("Stalwart does not run")
	}
	v, a, err := d.reach(ctx, p)
	if err != nil {
		return nil, err
	}
	return v.Sender(ctx, p, a)
}

// CertificateFiles is like Driver.CertificateFiles.
func (f *Foreign) CertificateFiles(ctx context.Context) (certificate, key string, err error) {
	return f.d.CertificateFiles(ctx)
}

// ReloadCertificate is like Driver.ReloadCertificate.
func (f *Foreign) ReloadCertificate(ctx context.Context) error { return f.d.ReloadCertificate(ctx) }

// Sender is like Driver.Sender.
func (f *Foreign) Sender(ctx context.Context) (*filev1.SenderConfig, error) { return f.d.Sender(ctx) }
