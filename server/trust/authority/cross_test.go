package authority

import (
	"bytes"
	"crypto/x509"
	"testing"

	storev1 "roster/proto/roster/store/v1"
)

func TestARotationThatAnOlderMemberBeganGetsANewCrossCertificate(t *testing.T) {
	key := newUnsealKey()
	old, _, err := newAuthority("c", key)
	if err != nil {
		t.Fatal(err)
	}
	made, issuer, err := newAuthority("c", key)
	if err != nil {
		t.Fatal(err)
	}
	made.CrossCertificate = made.GetCertificate() // OpenSSL takes that of an older member for this
	der, err := crossCertificate(&storev1.Authorities{Authorities: []*storev1.Authority{old, made}, Issuer: 1}, issuer, key)
	if err != nil {
		t.Fatal(err)
	}
	both, err := x509.ParseCertificates(append(der, old.GetCertificate()...))
	if err != nil {
		t.Fatal(err)
	}
	cross, root := both[0], both[1]
	if err := cross.CheckSignatureFrom(root); err != nil || !bytes.Equal(cross.AuthorityKeyId, root.SubjectKeyId) {
		t.Errorf("the authority's key id is %x, not %x: %v", cross.AuthorityKeyId, root.SubjectKeyId, err)
	}
}
