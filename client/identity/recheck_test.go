package identity

import (
	"crypto/x509"
	"errors"
	"testing"
	"time"
)

// A client may send any certificates after its own. An expired one among them must not
// change the result.
func TestRecheckVerifiesAChainWithAnExpiredExtraCertificate(t *testing.T) {
	trusted, former := authority(t, "mail"), authority(t, "mail")
	leaf := func(a *Authority, with Issue) *x509.Certificate {
		return issue(t, a, Agent, "node-1", with).Certificates()[0]
	}
	expired := leaf(trusted, Issue{NotBefore: time.Now().Add(-time.Hour), Validity: time.Minute})
	check := NewRecheck(server(t, issue(t, trusted, Member, "m1", Issue{}), "mail")).Begin(time.Now())
	for name, c := range map[string]struct {
		leaf *x509.Certificate
		want error
	}{
		"trusted authority": {leaf(trusted, Issue{}), nil},
		"former authority":  {leaf(former, Issue{}), ErrUntrusted},
		"expired leaf":      {expired, ErrExpired},
	} {
		if err := check([]*x509.Certificate{c.leaf, expired}); !errors.Is(err, c.want) {
			t.Errorf("%s: got %v, want %v", name, err, c.want)
		}
	}
}
