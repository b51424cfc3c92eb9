package identity

import (
	"crypto/x509"
	"errors"
	"net/url"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

func TestAnIdentityIsReadExactlyAsItIsWritten(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		id := Identity{
			Cluster: rapid.StringMatching(`[a-z]([a-z0-9-]{0,20}[a-z0-9])?(\.[a-z0-9]([a-z0-9-]{0,9}[a-z0-9])?){0,2}`).Draw(t, "cluster"),
			Role:    rapid.SampledFrom(Roles()).Draw(t, "role"),
			Name:    rapid.StringMatching(`[A-Za-z0-9][A-Za-z0-9._@-]{0,40}`).Draw(t, "name"),
		}
		if id.Role == Agent {
			id.Name = strings.ToLower(id.Name)
		}
		got, err := Parse(id.URI())
		if err != nil || got != id {
			t.Fatalf("Parse(%q) = %v, %v", id.URI(), got, err)
		}
		// The URI in a certificate has passed through net/url.
		u, err := url.Parse(id.URI())
		if err != nil {
			t.Fatal(err)
		}
		if got, err := FromCertificate(&x509.Certificate{URIs: []*url.URL{u}}); err != nil || got != id {
			t.Fatalf("from a certificate: %v, %v", got, err)
		}
	})
}

func TestAnInvalidIdentityIsRefused(t *testing.T) {
	for _, uri := range []string{
		"", "roster://", "roster://a", "roster://a/admin", "roster://a/admin/", "roster://a//x", "roster:///admin/x",
		"roster://a/user/x", "roster://a/Admin/x", "Roster://a/admin/x", "spiffe://a/admin/x", "roster://a/admin/x/y",
		"roster://a/admin/x/", "roster://A/admin/x", "roster://a:1/admin/x", "roster://u@a/admin/x", "roster://a/admin/x?y",
		"roster://a/admin/x#y", "roster://a/admin/x y", "roster://a/admin/%78", "roster://a/admin/\u0430lice", "roster://a/admin/-x",
		"roster://127.0.0.1/admin/x", "roster://-a/admin/x", "roster://a-/admin/x", "roster://a..b/admin/x", "roster://a.-b/admin/x", "roster://a-.b/admin/x", "roster://.a/admin/x", "roster://a/agent/Node-1", "roster://a_b/admin/x",
		"roster://" + strings.Repeat("a", 64) + "/admin/x", "roster://a/admin/" + strings.Repeat("x", 254), "roster://a/admin/x\n",
	} {
		if id, err := Parse(uri); !errors.Is(err, ErrInvalid) {
			t.Errorf("Parse(%q) = %v, %v", uri, id, err)
		}
	}
}

func TestACertificateHasExactlyOneURI(t *testing.T) {
	one, err := url.Parse("roster://c/admin/alice")
	if err != nil {
		t.Fatal(err)
	}
	other, err := url.Parse("https://example.org")
	if err != nil {
		t.Fatal(err)
	}
	for name, uris := range map[string][]*url.URL{
		"none": nil, "the same twice": {one, one}, "a second of another kind": {one, other}, "another kind first": {other, one},
	} {
		if id, err := FromCertificate(&x509.Certificate{URIs: uris}); !errors.Is(err, ErrInvalid) {
			t.Errorf("%s: %v, %v", name, id, err)
		}
	}
}

func TestValidateReportsAllFaultsAtOnce(t *testing.T) {
	err := Identity{Cluster: "No", Role: "boss", Name: "ä"}.Validate()
	for _, want := range []string{"No", "boss", "ä"} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v does not name %q", err, want)
		}
	}
}
