package identity

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"slices"
	"sync"
)

// Files are the three PEM files that prove an identity. They are read again when they
// change, so a rotation only has to replace them. Replace each file by a rename. While
// the three files do not fit together, the last valid ones stay in use.
type Files struct {
	// CA is the authority's certificate. While an authority is replaced, the file has
	// several certificates.
	CA string
	// Cert is the certificate, followed by intermediate certificates if there are any.
	Cert string
	// Key is the certificate's private key.
	Key string
}

// IsZero reports whether no file is named, which means no TLS.
func (f Files) IsZero() bool { return f == Files{} }

// Validate reports every file that is not named.
func (f Files) Validate() error {
	var errs []error
	for _, one := range []struct{ what, path string }{
		{"authority's certificate", f.CA}, {"certificate", f.Cert}, {"private key", f.Key},
	} {
		if one.path == "" {
			errs = append(errs, fmt.Errorf("no file is named for the %s: certificate, key and authority go together", one.what))
		}
	}
	return errors.Join(errs...)
}

// Identity reads the files and returns the identity that they prove.
func (f Files) Identity() (Identity, error) {
	c, err := f.load()
	if err != nil {
		return Identity{}, err
	}
	return c.identity, nil
}

// credentials are the contents of Files that fit together.
type credentials struct {
	identity Identity
	cert     *tls.Certificate
	// authorities are the certificates in roots.
	authorities []*x509.Certificate
	roots       *x509.CertPool
}

// load reads the files and checks that they fit together. It accepts an expired
// certificate. A member must be able to start with one, and each handshake checks the
// time again.
func (f Files) load() (*credentials, error) {
	if err := f.Validate(); err != nil {
		return nil, err
	}
	authorities, err := readAuthorities(f.CA)
	if err != nil {
		return nil, err
	}
	pair, err := readKeyPair(f.Cert, f.Key)
	if err != nil {
		return nil, fmt.Errorf("read certificate %s with key %s: %w", f.Cert, f.Key, err)
	}
	id, err := FromCertificate(pair.Leaf)
	if err != nil {
		return nil, fmt.Errorf("certificate %s: %w", f.Cert, err)
	}
	return &credentials{identity: id, cert: &pair, authorities: authorities, roots: poolOf(authorities)}, nil
}

func readAuthorities(path string) ([]*x509.Certificate, error) {
	data, err := readFile(path)
	if err != nil {
		return nil, fmt.Errorf("read authority's certificate: %w", err)
	}
	certs, err := parseCerts(data)
	if err != nil {
		return nil, fmt.Errorf("authority's certificate %s: %w", path, err)
	}
	for _, c := range certs {
		if !c.IsCA {
			return nil, fmt.Errorf("authority's certificate %s: %s is not an authority", path, describe(c))
		}
	}
	return certs, nil
}

// parseCerts returns all certificates in a PEM file. It returns an error if there are
// none.
func parseCerts(data []byte) ([]*x509.Certificate, error) {
	var certs []*x509.Certificate
	for {
		var block *pem.Block
		if block, data = pem.Decode(data); block == nil {
			break
		}
		if block.Type != "CERTIFICATE" {
			return nil, fmt.Errorf("it has a PEM block %q, only CERTIFICATE belongs there", block.Type)
		}
		c, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return nil, err
		}
		certs = append(certs, c)
	}
	if len(certs) == 0 {
		return nil, errors.New("it has no PEM block CERTIFICATE")
	}
	return certs, nil
}

// store provides the newest valid contents of Files.
type store struct {
	files Files

	mu     sync.Mutex
	stamps [3]fs.FileInfo
	good   *credentials
}

func newStore(f Files) (*store, error) {
	stamps := f.stamps()
	c, err := f.load()
	if err != nil {
		return nil, err
	}
	return &store{files: f, stamps: stamps, good: c}, nil
}

// now returns the contents of the files. If a file has changed, it reads the files
// again.
func (s *store) now() *credentials {
	s.mu.Lock()
	defer s.mu.Unlock()
	// Take the stamps before reading. If a file changes in between, the next call sees
	// that.
	stamps := s.files.stamps()
	if slices.EqualFunc(stamps[:], s.stamps[:], sameStamp) {
		return s.good
	}
	s.stamps = stamps
	c, err := s.files.load()
	switch {
	case err != nil:
		// This is logged once per change, since the new stamps are stored.
		slog.Warn("certificate files changed and do not fit together; the former ones stay in use", "err", err)
	case c.identity != s.good.identity:
		slog.Warn("certificate files changed to another identity; the former ones stay in use",
			"identity", s.good.identity.URI(), "new", c.identity.URI())
	default:
		s.good = c
	}
	return s.good
}

// stamps identifies the current version of each file. It has nil for a missing file.
func (f Files) stamps() [3]fs.FileInfo {
	var out [3]fs.FileInfo
	for i, path := range []string{f.CA, f.Cert, f.Key} {
		if info, err := os.Stat(path); err == nil {
			out[i] = info
		}
	}
	return out
}

func sameStamp(a, b fs.FileInfo) bool {
	if a == nil || b == nil {
		return a == b
	}
	return os.SameFile(a, b) && a.ModTime().Equal(b.ModTime()) && a.Size() == b.Size()
}
