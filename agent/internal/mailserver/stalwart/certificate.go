package stalwart

import (
	"context"
	"errors"
	"maps"
	"net/http"
	"slices"
	"strings"
)

// errNoCertificate keeps the last known files: Stalwart 0.16 deletes the setting of a file that has expired.
var errNoCertificate = errors.New("Stalwart has no default certificate")

// CertificateFiles returns the files of Stalwart's default certificate. They are empty if its
// database has the certificate.
func (d *Driver) CertificateFiles(ctx context.Context) (certificate, key string, err error) {
	a := d.api(d.currentProcess(ctx))
	v, err := d.versionAt(ctx, a)
	if err != nil {
		return "", "", err
	}
	return v.certificateFiles(ctx, a)
}

// ReloadCertificate makes all Stalwarts of the store read their certificates again.
func (d *Driver) ReloadCertificate(ctx context.Context) error {
	a := d.api(d.currentProcess(ctx))
	v, err := d.versionAt(ctx, a)
	if _, old := v.(v015); old {
		_, err = call015[any](ctx, a, http.MethodGet, "reload/certificate", nil)
	} else if err == nil {
		_, err = a.create(ctx, "x:Action", object{"@type": "ReloadTlsCertificates"})
	}
	return err
}

// CertificateFiles is like Driver.CertificateFiles.
func (f *Foreign) CertificateFiles(ctx context.Context) (certificate, key string, err error) {
	return f.d.CertificateFiles(ctx)
}

// ReloadCertificate is like Driver.ReloadCertificate.
func (f *Foreign) ReloadCertificate(ctx context.Context) error { return f.d.ReloadCertificate(ctx) }

func (v v016) certificateFiles(ctx context.Context, a api) (certificate, key string, err error) {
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

func (v v015) certificateFiles(context.Context, api) (certificate, key string, err error) {
	s, err := v.source()
	for _, name := range slices.Sorted(maps.Keys(s)) {
		id, is := strings.CutSuffix(name, ".cert")
		public, inFile := strings.CutPrefix(s[name], "%{file:")
		private, keyInFile := strings.CutPrefix(s[id+".private-key"], "%{file:")
		if is && inFile && keyInFile && strings.HasPrefix(id, "certificate.") && (certificate == "" || s[id+".default"] == "true") {
			certificate, key = strings.TrimSuffix(public, "}%"), strings.TrimSuffix(private, "}%")
		}
	}
	return certificate, key, err
}
