package rpc

import (
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	"roster/client/identity"
	"roster/fsm"
	"roster/integration/rig/fixture"
	"roster/proto/reasons"
	storev1 "roster/proto/roster/store/v1"
	v1 "roster/proto/roster/v1"
	"roster/server/trust/party"
)

// withBalancer returns a cluster of schema 3 that the host lb-1 has joined from an address.
func withBalancer(t *testing.T, address string) *fixture.Log {
	const viewer = v1.TokenKind_TOKEN_KIND_VIEWER
	log := fixture.NewWithSchema(t, 3)
	_, hash := identity.NewSecret()
	token := &storev1.Token{SecretHash: hash, Token: &v1.JoinToken{Kind: viewer, Uses: 1}}
	log.Must(fsm.Command(&storev1.CreateToken{Token: token, Lifetime: durationpb.New(time.Hour)}))
	log.Must(fsm.Command(&storev1.UseToken{SecretHash: hash, Kind: viewer, Name: "lb-1", Address: address}))
	return log
}

func TestWhoGetsTheCertificateOfABalancer(t *testing.T) {
	const own, other = "192.0.2.1", "192.0.2.2"
	for name, c := range map[string]struct {
		joined, source, want string
		later                time.Duration
		order                *storev1.Command
	}{
		"another host":  {joined: own, source: other, want: reasons.RendererExists},
		"loopback":      {joined: "127.0.0.1", source: "127.0.0.1", want: reasons.RendererExists},
		"IPv6 loopback": {joined: "::/64", source: "::/64", want: reasons.RendererExists},
		"its own host":  {joined: own, source: own},
		"silent":        {joined: own, source: other, later: time.Hour},
		"revoked":       {joined: own, source: other, order: fsm.Command(&storev1.RevokeCertificates{Party: "user/host-lb-1"})},
		"forgotten":     {joined: own, source: other, order: fsm.Command(&storev1.ForgetRenderer{Name: "lb-1"})},
	} {
		log := withBalancer(t, c.joined)
		balancer := party.Host(log.Machine.State(), "lb-1").URI()
		if _, err := log.Propose(t.Context(), balancer, "", fsm.Command(&storev1.ReportRenderer{Name: "lb-1"})); err != nil {
			t.Fatal(err)
		}
		if c.order != nil {
			log.Ahead(time.Second)
			log.Must(c.order)
		}
		got := refuseHostName(log.Machine.State(), "lb-1", c.source, time.Now().Add(c.later))
		if got.GetReason().GetCode() != c.want {
			t.Errorf("%s: the refusal is %v, want %q", name, got, c.want)
		}
	}
}

func TestAHostDoesNotReportUnderTheNameOfAnother(t *testing.T) {
	log := withBalancer(t, "192.0.2.1")
	expect := func(host, name, want string) {
		t.Helper()
		state := log.Machine.State()
		if got := refuseRendererName(state, name, party.Host(state, host)); got.GetReason().GetCode() != want {
			t.Errorf("%s as %s: the refusal is %v, want %q", host, name, got, want)
		}
	}
	expect("lb-1", "lb-1", "")
	expect("lb-2", "lb-2-nginx", "")
	expect("lb-2", "lb-1", reasons.RendererOfOtherHost)
	log.Ahead(time.Second)
	log.Must(fsm.Command(&storev1.RevokeCertificates{Party: "user/host-lb-1"}))
	expect("lb-2", "lb-1", "")
}
