package control

import (
	"context"
	"errors"
	"roster/agent/mailserver/stalwart/registry"
)

// errNoCertificate keeps the last known files: Stalwart 0.16 may delete the setting of a file that has expired.
var errNoCertificate = errors.New("Stalwart has no default certificate")

// CertificateFiles returns the files of the default certificate. They are empty if the database has it.
func CertificateFiles(ctx context.Context, c registry.Client) (certificate, key string, err error) {
	a := api{c}
	system, err := a.Singleton(ctx, registry.System)
	if err != nil {
		return "", "", err
	}
	all, err := a.List(ctx, registry.Certificate)
	if err != nil || len(all) == 0 {
		return "", "", errors.Join(errNoCertificate, err)
	}
	for _, c := range all {
		if len(all) == 1 || c.Text("id") == system.Text("defaultCertificateId") {
			certificate, key = c.Inner("certificate").Text("filePath"), c.Inner("privateKey").Text("filePath")
		}
	}
	if key == "" {
		return "", "", nil
	}
	return certificate, key, nil
}
