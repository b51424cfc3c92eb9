package identity

import (
	"bytes"
	"crypto/sha256"
	"crypto/x509"
	"encoding/binary"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"roster/proto/atomicfile"
)

// In returns the certificate files of a data folder whose certificate comes from the
// cluster's own authority. The private key is in the same file as the certificate, so
// that a renewal replaces both at once.
func In(dir string) Files {
	own := filepath.Join(dir, "certificate.pem")
	return Files{CA: filepath.Join(dir, CAFile), Cert: own, Key: own}
}

// Exist reports whether there is a certificate file.
func (f Files) Exist() bool {
	_, err := os.Stat(f.Cert)
	return !errors.Is(err, fs.ErrNotExist)
}

// Replace writes new files over the old ones. All arguments are in PEM form.
// The authorities come first: if the write stops in between, the old certificate still
// fits, since its authority is trusted until all certificates are replaced.
func (f Files) Replace(authorities, certificate, key []byte) error {
	if f.Cert != f.Key {
		return fmt.Errorf("replace certificate %s: its key is in another file, %s", f.Cert, f.Key)
	}
	if err := atomicfile.Write(f.CA, authorities, 0o644); err != nil {
		return fmt.Errorf("write authority's certificate: %w", err)
	}
	if err := atomicfile.Write(f.Cert, bytes.Join([][]byte{certificate, key}, nil), 0o600); err != nil {
		return fmt.Errorf("write certificate: %w", err)
	}
	return KeepOwner(filepath.Dir(f.Cert), f.CA, f.Cert)
}

// CheckReplace returns an error if Replace could not write the files, even after their
// folder was created. Call it before you ask for a certificate. It changes nothing.
func (f Files) CheckReplace() error {
	for _, path := range []string{f.CA, f.Cert} {
		if err := checkWritable(path); err != nil {
			return fmt.Errorf("%s cannot be written: %w", path, err)
		}
	}
	return nil
}

// checkWritable writes and deletes a test file in the nearest folder above path that exists.
func checkWritable(path string) error {
	if info, err := os.Lstat(path); err == nil && info.IsDir() {
		return syscall.EISDIR
	}
	dir := filepath.Dir(path)
	for ; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, err := os.Lstat(dir); !errors.Is(err, fs.ErrNotExist) {
			break
		}
	}
	file, err := os.CreateTemp(dir, ".roster-test-")
	if failed, ok := errors.AsType[*fs.PathError](err); ok {
		return fmt.Errorf("%s: %w", dir, failed.Err)
	} else if err != nil {
		return err
	}
	_, err = file.WriteString("test\n")
	return errors.Join(err, file.Close(), os.Remove(file.Name()))
}

// KeepOwner gives files that root has written to the owner of their folder. So an agent
// that runs as another user can read and renew them.
func KeepOwner(dir string, files ...string) error {
	if os.Geteuid() != 0 {
		return nil
	}
	info, err := os.Stat(dir)
	if err != nil {
		return err
	}
	owner, ok := info.Sys().(*syscall.Stat_t)
	if !ok {
		return nil
	}
	// The owner could replace a folder below by a link. Root must not follow that.
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer func() { _ = root.Close() }() // it was only read
	for _, path := range files {
		name, err := filepath.Rel(dir, path)
		if err != nil || !filepath.IsLocal(name) {
			continue // it is elsewhere, and keeps its owner
		}
		if err := root.Lchown(name, int(owner.Uid), int(owner.Gid)); err != nil {
			return err
		}
	}
	return nil
}

// TrustHash returns a number for a list of trusted authorities, in DER form, and the
// one of them that issues certificates. It tells a member or an agent that its files are
// out of date.
func TrustHash(authorities [][]byte, issuer []byte) uint32 {
	h := sha256.New()
	for _, a := range authorities {
		sum := sha256.Sum256(a)
		_, _ = h.Write(sum[:]) // it never fails
	}
	_, _ = h.Write(issuer)
	return binary.BigEndian.Uint32(h.Sum(nil))
}

// TrustHash returns the number that describes the files, or 0 if they cannot be read.
func (f Files) TrustHash() uint32 {
	c, err := f.load()
	if err != nil {
		return 0
	}
	var all [][]byte
	var issuer []byte
	for _, root := range c.authorities {
		all = append(all, root.Raw)
		if c.cert.Leaf.CheckSignatureFrom(root) == nil {
			issuer = root.Raw
		}
	}
	return TrustHash(all, issuer)
}

// EncodeCertificates returns certificates in PEM form.
func EncodeCertificates(ders ...[]byte) []byte {
	var out []byte
	for _, der := range ders {
		out = append(out, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})...)
	}
	return out
}

// Certificates returns the certificate in the files, and those of the authorities. It
// returns none if the files cannot be read.
func (f Files) Certificates() []*x509.Certificate {
	c, err := f.load()
	if err != nil {
		return nil
	}
	return append([]*x509.Certificate{c.cert.Leaf}, c.authorities...)
}

// Issuer returns the SHA-256 sum of the authority in the files that issued the certificate,
// or nil if there is none.
func (f Files) Issuer() []byte {
	c, err := f.load()
	if err != nil {
		return nil
	}
	for _, root := range c.authorities {
		if c.cert.Leaf.CheckSignatureFrom(root) == nil {
			sum := sha256.Sum256(root.Raw)
			return sum[:]
		}
	}
	return nil
}

// Leaf returns the certificate in the files.
func (f Files) Leaf() (*x509.Certificate, error) {
	c, err := f.load()
	if err != nil {
		return nil, err
	}
	return c.cert.Leaf, nil
}

// Expired reports whether the certificate has ended or cannot be read.
func (f Files) Expired() bool {
	leaf, err := f.Leaf()
	return err != nil || time.Now().After(leaf.NotAfter)
}
