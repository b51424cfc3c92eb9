package v016

import (
	"context"
	"errors"

	"roster/agent/internal/mailserver/stalwart/admin"
)

// errNoCertificate keeps the last known files: Stalwart 0.16 deletes the setting of a file that has expired.
var errNoCertificate = errors.New("Stalwart has no default certificate")

// CertificateFiles returns the files of the default certificate. They are empty if the database has it.
func (v *Series) CertificateFiles(ctx context.Context, c admin.Client) (certificate, key string, err error) {
	a := api{c}
	system, err := a.singleton(ctx, "x:SystemSettings")
	if err != nil {
		return "", "", err
	}
	all, err := a.list(ctx, "x:Certificate")
	if err != nil || len(all) == 0 {
		return "", "", errors.Join(errNoCertificate, err)
	}
	for _, c := range all {
		if len(all) == 1 || c.text("id") == system.text("defaultCertificateId") {
			certificate, key = c.inner("certificate").text("filePath"), c.inner("privateKey").text("filePath")
		}
	}
	if key == "" {
		return "", "", nil
	}
	return certificate, key, nil
}

// ReloadCertificate makes all Stalwarts of the store read their certificates again.
func (v *Series) ReloadCertificate(ctx context.Context, c admin.Client) error {
	_, err := api{c}.create(ctx, "x:Action", object{"@type": "ReloadTlsCertificates"})
	return err
}
