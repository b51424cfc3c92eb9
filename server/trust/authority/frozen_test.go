package authority

import (
	"bytes"
	"crypto/sha256"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"roster/client/identity"
	"roster/fsm"
	"roster/integration/rig/frozen"
	storev1 "roster/proto/roster/store/v1"
)

// frozenTrust is what scripts/freeze-trust.sh has kept of the cluster of one release.
type frozenTrust struct {
	*testing.T
	dir   string
	state *fsm.State
}

// onEachRelease runs a test on the day after each cluster was made, so that nothing has expired.
func onEachRelease(t *testing.T, test func(frozenTrust)) {
	for _, dir := range frozen.Schemas(t, "../../..") {
		t.Run(filepath.Base(dir), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f, machine := frozenTrust{T: t, dir: filepath.Join(dir, "trust")}, fsm.New()
				f.must(machine.Restore(bytes.NewReader(f.read("snapshot"))))
				f.state = machine.State()
				time.Sleep(time.Until(f.certificate("anna.pem").NotBefore.Add(24 * time.Hour)))
				test(f)
			})
		})
	}
}

func (f frozenTrust) must(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

func (f frozenTrust) read(name string) []byte {
	f.Helper()
	content, err := os.ReadFile(filepath.Join(f.dir, name))
	f.must(err)
	return content
}

// certificate returns the first certificate in a file.
func (f frozenTrust) certificate(name string) *x509.Certificate {
	f.Helper()
	block, _ := pem.Decode(f.read(name))
	cert, err := x509.ParseCertificate(block.Bytes)
	f.must(err)
	return cert
}

func TestTheCertificatesOfEachReleaseAreTrusted(t *testing.T) {
	onEachRelease(t, func(f frozenTrust) {
		for name, role := range map[string]identity.Role{"m1": identity.Member, "admin": identity.Admin, "anna": identity.Operator} {
			cert := f.certificate(name + ".pem")
			who, err := identity.FromCertificate(cert)
			if err != nil || who != (identity.Identity{Cluster: "frozen", Role: role, Name: name}) || !Trusts(f.state.Authorities(), cert) {
				f.Errorf("the certificate of %s is not trusted, or names %v: %v", name, who, err)
			}
		}
	})
}

func TestTheJoinTokenOfEachReleaseFitsItsCluster(t *testing.T) {
	onEachRelease(t, func(f frozenTrust) {
		token, err := identity.ParseToken(string(f.read("token")), identity.Agent)
		f.must(err)
		isStored := func(stored *storev1.Token) bool {
			return bytes.Equal(stored.GetSecretHash(), identity.HashSecret(token.Secret))
		}
		if token.Cluster != "frozen" || !slices.ContainsFunc(f.state.Tokens(), isStored) {
			f.Errorf("the cluster does not know the token of %s", token.Cluster)
		}
		if sum := sha256.Sum256(Trusted(f.state.Authorities())[0]); !bytes.Equal(token.Fingerprints[0], sum[:]) {
			f.Error("the token names another authority")
		}
	})
}

func TestTheRecoveryFileOfEachReleaseBringsItsAuthorityBack(t *testing.T) {
	onEachRelease(t, func(f frozenTrust) {
		if _, err := OpenRecoveryFile(f.state.Authorities(), f.read("recovery"), "another passphrase", "frozen"); !errors.Is(err, ErrPassphrase) {
			f.Errorf("with a wrong passphrase: %v", err)
		}
		first, err := OpenRecoveryFile(f.state.Authorities(), f.read("recovery"), "frozen passphrase", "frozen")
		f.must(err)
		restored := frozenTrust{T: f.T, dir: f.TempDir()}
		f.must(first.Write(restored.dir, "m2", nil))
		// Agents and users still have the old file.
		if err := restored.certificate("certificate.pem").CheckSignatureFrom(f.certificate("ca.pem")); err != nil {
			f.Errorf("the restored member is not trusted: %v", err)
		}
	})
}
