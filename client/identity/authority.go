package identity

import (
	"cmp"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"time"
)

// Names of the authority's files in its folder.
const (
	CAFile    = "ca.pem"
	CAKeyFile = "ca-key.pem"
)

// How long certificates are valid unless the caller says otherwise.
const (
	AuthorityValidity   = 10 * 365 * 24 * time.Hour
	CertificateValidity = 365 * 24 * time.Hour
	// backdate makes a new certificate valid at once on machines whose clocks are behind.
	backdate = time.Hour
)

// ErrExists means that a file exists already. Existing files are never overwritten.
var ErrExists = errors.New("file exists already")

// Authority issues the certificates of one cluster. Its own certificate is restricted
// to the name of that cluster. So a stolen key cannot issue identities of another
// cluster.
type Authority struct {
	cluster string
	cert    *x509.Certificate
	key     crypto.Signer
}

// NewAuthority creates an authority for a cluster, in memory. If validity is 0, the
// authority is valid for ten years.
func NewAuthority(cluster string, validity time.Duration) (*Authority, error) {
	if err := ValidateCluster(cluster); err != nil {
		return nil, err
	}
	if validity < 0 {
		return nil, fmt.Errorf("validity %s is negative", validity)
	}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, fmt.Errorf("make key: %w", err)
	}
	now := time.Now()
	template := &x509.Certificate{
		Subject:               pkix.Name{CommonName: "Roster authority of " + cluster},
		NotBefore:             now.Add(-backdate),
		NotAfter:              now.Add(cmp.Or(validity, AuthorityValidity)),
		KeyUsage:              x509.KeyUsageCertSign | x509.KeyUsageCRLSign,
		BasicConstraintsValid: true,
		IsCA:                  true,
		// One more authority may follow: the one that replaces this one.
		MaxPathLen:                  1,
		PermittedURIDomains:         []string{cluster},
		PermittedDNSDomainsCritical: true,
	}
	cert, err := sign(template, template, key.Public(), key)
	if err != nil {
		return nil, fmt.Errorf("make authority: %w", err)
	}
	return &Authority{cluster: cluster, cert: cert, key: key}, nil
}

// LoadAuthority reads the authority that Save wrote to a folder.
func LoadAuthority(dir string) (*Authority, error) {
	pair, err := readKeyPair(filepath.Join(dir, CAFile), filepath.Join(dir, CAKeyFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("there is no complete authority in %s: %w\n  fix: make one with `roster certs ca`, or name the folder where it was made", dir, err)
	}
	a, err := fromPair(pair, err)
	if err == nil {
		err = checkValidity(a.cert, time.Now())
	}
	if err != nil {
		return nil, fmt.Errorf("authority in %s: %w", dir, err)
	}
	return a, nil
}

// ParseAuthority returns the authority that Encode has encoded.
func ParseAuthority(certificate, key []byte) (*Authority, error) {
	a, err := fromPair(tls.X509KeyPair(EncodeCertificates(certificate), encodeKey(key)))
	if err != nil {
		return nil, fmt.Errorf("authority: %w", err)
	}
	return a, nil
}

func fromPair(pair tls.Certificate, err error) (*Authority, error) {
	if err != nil {
		return nil, err
	}
	key, ok := pair.PrivateKey.(crypto.Signer)
	if !ok || !pair.Leaf.IsCA || len(pair.Leaf.PermittedURIDomains) != 1 {
		return nil, fmt.Errorf("%s is not an authority that Roster made", describe(pair.Leaf))
	}
	return &Authority{cluster: pair.Leaf.PermittedURIDomains[0], cert: pair.Leaf, key: key}, nil
}

// Encode returns the certificate and the private key in DER form.
func (a *Authority) Encode() (certificate, key []byte, err error) {
	key, err = x509.MarshalPKCS8PrivateKey(a.key)
	return a.cert.Raw, key, err
}

// CertifyAuthority lets parties that trust only this authority trust its successor, too.
func (a *Authority) CertifyAuthority(successor *Authority) (certificate []byte, err error) {
	template := *successor.cert
	template.MaxPathLen, template.MaxPathLenZero = 0, true
	// Both have the same subject. crypto/x509 then omits this id, and OpenSSL takes the
	// certificate for a self-signed one.
	template.AuthorityKeyId = a.cert.SubjectKeyId
	if template.NotAfter.After(a.cert.NotAfter) {
		template.NotAfter = a.cert.NotAfter
	}
	cert, err := sign(&template, a.cert, successor.key.Public(), a.key)
	if err != nil {
		return nil, fmt.Errorf("certify the next authority: %w", err)
	}
	return cert.Raw, nil
}

// NotAfter returns when the authority's certificate expires.
func (a *Authority) NotAfter() time.Time { return a.cert.NotAfter }

// CAPEM returns the authority's certificate, which every party needs.
func (a *Authority) CAPEM() []byte { return EncodeCertificates(a.cert.Raw) }

// Save writes the authority to a folder, and creates the folder if necessary. It does
// not overwrite an existing authority.
func (a *Authority) Save(dir string) error {
	_, key, err := a.Encode()
	if err != nil {
		return err
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return fmt.Errorf("make folder for the authority: %w", err)
	}
	return writeNew(
		newFile{filepath.Join(dir, CAKeyFile), encodeKey(key), 0o600},
		newFile{filepath.Join(dir, CAFile), a.CAPEM(), 0o644},
	)
}

// Issue holds the options of a new certificate.
type Issue struct {
	// Validity is how long the certificate is valid. 0 means one year. The certificate
	// never expires later than the authority.
	Validity time.Duration
	// NotBefore is when the certificate becomes valid. Zero means one hour ago.
	NotBefore time.Time
	// Hosts are host names and addresses for the TLS of other programs, such as curl.
	// Roster itself ignores them.
	Hosts []string
}

// Issued is a certificate with its key.
type Issued struct {
	Identity Identity
	NotAfter time.Time
	CertPEM  []byte
	KeyPEM   []byte
}

// Save writes the certificate and its key. It does not overwrite existing files.
func (c *Issued) Save(certPath, keyPath string) error {
	return writeNew(newFile{keyPath, c.KeyPEM, 0o600}, newFile{certPath, c.CertPEM, 0o644})
}

// Issue creates a certificate. A member can use it for both sides of a connection.
// Agents and users can use theirs only as clients.
func (a *Authority) Issue(role Role, name string, with Issue) (*Issued, error) {
	private, public, err := NewKey()
	if err != nil {
		return nil, err
	}
	cert, err := a.certify(role, name, public, with)
	if err != nil {
		return nil, err
	}
	id := Identity{Cluster: a.cluster, Role: role, Name: name}
	return &Issued{Identity: id, NotAfter: cert.NotAfter, CertPEM: EncodeCertificates(cert.Raw), KeyPEM: private}, nil
}

// Certify creates a certificate for a public key in PKIX form. So the private key does
// not have to leave the host that made it.
func (a *Authority) Certify(role Role, name string, publicKey []byte, with Issue) (certificate []byte, err error) {
	cert, err := a.certify(role, name, publicKey, with)
	if err != nil {
		return nil, err
	}
	return EncodeCertificates(cert.Raw), nil
}

// ParsePublicKey reads a public key in PKIX form. It returns an error unless an authority
// can certify the key, and TLS 1.3 can use it.
func ParsePublicKey(publicKey []byte) (*ecdsa.PublicKey, error) {
	parsed, err := x509.ParsePKIXPublicKey(publicKey)
	if err != nil {
		return nil, fmt.Errorf("public key: it is not in PKIX form: %w", err)
	}
	key, ok := parsed.(*ecdsa.PublicKey)
	if !ok {
		return nil, fmt.Errorf("public key: it is %T, an ECDSA key is needed", parsed)
	}
	if key.Curve == elliptic.P224() {
		return nil, errors.New("public key: TLS 1.3 cannot use the curve P-224; fix: use P-256")
	}
	return key, nil
}

func (a *Authority) certify(role Role, name string, publicKey []byte, with Issue) (*x509.Certificate, error) {
	key, err := ParsePublicKey(publicKey)
	if err != nil {
		return nil, err
	}
	id := Identity{Cluster: a.cluster, Role: role, Name: name}
	if err := id.Validate(); err != nil {
		return nil, err
	}
	if with.Validity < 0 {
		return nil, fmt.Errorf("validity %s is negative", with.Validity)
	}
	uri, err := url.Parse(id.URI())
	if err != nil {
		return nil, fmt.Errorf("identity %s: %w", id, err)
	}
	template := &x509.Certificate{
		Subject:               pkix.Name{CommonName: string(role) + " " + name},
		KeyUsage:              x509.KeyUsageDigitalSignature,
		ExtKeyUsage:           []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
		BasicConstraintsValid: true,
		URIs:                  []*url.URL{uri},
	}
	if role == Member {
		template.ExtKeyUsage = append(template.ExtKeyUsage, x509.ExtKeyUsageServerAuth)
	}
	with.fill(template, a.cert.NotAfter)
	cert, err := sign(template, a.cert, key, a.key)
	if err != nil {
		return nil, fmt.Errorf("issue certificate for %s: %w", id, err)
	}
	return cert, nil
}

// fill sets the times and the hosts of a certificate.
func (w Issue) fill(template *x509.Certificate, end time.Time) {
	now, validity := time.Now(), cmp.Or(w.Validity, CertificateValidity)
	template.NotBefore, template.NotAfter = now.Add(-backdate), now.Add(validity)
	if !w.NotBefore.IsZero() {
		template.NotBefore, template.NotAfter = w.NotBefore, w.NotBefore.Add(validity)
	}
	if template.NotAfter.After(end) {
		template.NotAfter = end
	}
	for _, h := range w.Hosts {
		if ip := net.ParseIP(h); ip != nil {
			template.IPAddresses = append(template.IPAddresses, ip)
		} else {
			template.DNSNames = append(template.DNSNames, h)
		}
	}
}

// NewKey creates a private key in PEM form, and its public key in PKIX form.
func NewKey() (private, public []byte, err error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, nil, fmt.Errorf("make key: %w", err)
	}
	private, err = x509.MarshalPKCS8PrivateKey(key)
	if err == nil {
		public, err = x509.MarshalPKIXPublicKey(key.Public())
	}
	return encodeKey(private), public, err
}

func encodeKey(der []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})
}

// sign creates a certificate with a random serial number.
func sign(template, parent *x509.Certificate, public crypto.PublicKey, key crypto.Signer) (*x509.Certificate, error) {
	der, err := x509.CreateCertificate(rand.Reader, template, parent, public, key)
	if err != nil {
		return nil, err
	}
	return x509.ParseCertificate(der)
}
