package fsm

import (
	"slices"
	"testing"

	"roster/fsm/schema"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
)

const (
	viewerToken   = v1.TokenKind_TOKEN_KIND_VIEWER
	balancerToken = v1.TokenKind_TOKEN_KIND_BALANCER
	verifierToken = v1.TokenKind_TOKEN_KIND_VERIFIER
)

// newToken creates a token, and returns its use for a name.
func (b *testMachine) newToken(kind v1.TokenKind, name string) *storev1.UseToken {
	secret := byte(100 + len(b.m.State().Tokens()))
	b.mustDo(tokenFor(kind, secret, 1))
	return use(kind, secret, name)
}

func (b *testMachine) join(kind v1.TokenKind, name string) {
	b.t.Helper()
	b.mustDo(b.newToken(kind, name))
}

func hostIdentity(name string) string { return "roster://example/viewer/host-" + name }

func (b *testMachine) claim(caller string, addresses ...string) *storev1.Result {
	env := b.envelope(&storev1.PutHostAddresses{Addresses: addresses})
	env.Caller = caller
	return b.send(env)
}

func (b *testMachine) mustClaim(host string, addresses ...string) {
	b.t.Helper()
	if r := b.claim(hostIdentity(host), addresses...); r.GetRefusal() != nil {
		b.t.Fatal(r.GetRefusal())
	}
}

func (b *testMachine) wantTrusted(want ...string) {
	b.t.Helper()
	var got []string
	for _, h := range b.m.State().TrustedHosts() {
		got = append(got, h.GetAddresses()...)
	}
	if !slices.Equal(got, want) {
		b.t.Fatalf("the trusted addresses are %v, want %v", got, want)
	}
}

func TestAViewerIsNeverTrusted(t *testing.T) {
	b := initialised(t)
	b.join(viewerToken, "lb-1")
	b.join(balancerToken, "lb-2")
	for _, caller := range []string{hostIdentity("lb-1"), "roster://example/viewer/lb-2", "roster://example/operator/host-lb-2"} {
		if b.claim(caller, "192.0.2.1").GetRefusal() == nil {
			t.Errorf("%s may name addresses", caller)
		}
	}
	b.wantTrusted()

	b.refuse(reasons.HostIsTrusted, b.newToken(viewerToken, "lb-2"))
	b.refuse(reasons.HostIsTrusted, b.newToken(verifierToken, "lb-2"))
	b.join(balancerToken, "lb-1")
	if b.m.State().RevokedAt("user/host-lb-1").IsZero() {
		t.Error("the viewer that had the name keeps its certificate")
	}
}

func TestARevocationEndsTheTrustInAHost(t *testing.T) {
	b := initialised(t)
	b.join(balancerToken, "lb-1")
	b.mustClaim("lb-1", "192.0.2.1")
	b.join(balancerToken, "lb-2")
	b.mustClaim("lb-2", "192.0.2.2")
	b.join(balancerToken, "lb-1")
	b.wantTrusted("192.0.2.1", "192.0.2.2")

	b.mustDo(&storev1.RevokeCertificates{Party: "user/host-lb-1"})
	b.wantTrusted("192.0.2.2")
}

func TestAForgottenHostIsNotTrusted(t *testing.T) {
	b := initialised(t)
	b.join(balancerToken, "lb-1")
	b.mustClaim("lb-1", "192.0.2.1")
	b.join(verifierToken, "office-verify")
	b.mustClaim("office-verify", "192.0.2.2")
	for _, name := range []string{"renamed", "zone"} {
		report := b.envelope(&storev1.ReportRenderer{Name: name})
		report.Caller = hostIdentity("lb-1")
		b.send(report)
	}

	b.refuse(reasons.NoRenderer, &storev1.ForgetRenderer{Name: "office-verify"})
	b.mustDo(&storev1.ForgetRenderer{Name: "zone"})
	b.wantTrusted("192.0.2.1", "192.0.2.2")
	b.mustDo(&storev1.ForgetRenderer{Name: "renamed"})
	b.wantTrusted("192.0.2.2")
	b.mustDo(&storev1.ForgetVerifier{Name: "office"}) // it has never reported
	b.wantTrusted()
}

func TestOnlyTheAddressOfOneHostIsTrusted(t *testing.T) {
	b := initialised(t)
	b.join(balancerToken, "lb-1")
	for _, address := range []string{"127.0.0.1", "::1", "::ffff:127.0.0.1", "fe80::1", "0.0.0.0", "10.0.0.0/8", "lb-1"} {
		if b.claim(hostIdentity("lb-1"), address).GetRefusal() == nil {
			t.Errorf("%s is trusted", address)
		}
	}
}

func TestATokenThatGrantsTrustNeedsSchema6(t *testing.T) {
	for _, kind := range []v1.TokenKind{balancerToken, verifierToken} {
		if got := SchemaOf(Command(tokenFor(kind, 1, 1))); got != schema.Sixth {
			t.Errorf("%s needs schema %d", kind, got)
		}
	}
}
