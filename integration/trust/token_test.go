package trust

import (
	"context"
	"crypto/sha256"
	"fmt"
	"net"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"roster/client"
	"roster/client/identity"
	"roster/integration/rig/cluster"
	"roster/integration/rig/require"
	"roster/proto/reasons"
	v1 "roster/proto/roster/v1"
)

func TestAJoinTokenThatMustNotBeUsedIsRefusedWithAnEvent(t *testing.T) {
	require.Real(t)
	t.Parallel()
	c := cluster.New(t, cluster.Options{Validity: time.Hour, Members: 1})
	parse := func(role identity.Role, flags ...string) identity.Token {
		token, err := identity.ParseToken(c.Token(string(role), flags...), role)
		if err != nil {
			t.Fatal(err)
		}
		return token
	}
	twice, member := parse(identity.Agent, "--uses", "2"), parse(identity.Member)
	short := parse(identity.Agent, "--expires", "1s", "--uses", "1000")
	other := parse(identity.Agent)
	other.Secret, _ = identity.NewSecret()
	wrong := member
	wrong.Role = identity.Agent

	for _, name := range []string{"node-1", "node-2"} {
		if err := join(twice, name, "127.0.1.1"); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
	}
	cluster.Until(t, bound, "the token expires", func() error {
		if err := join(short, "node-3", "127.0.1.2"); client.Reason(err) != reasons.TokenExpired {
			return fmt.Errorf("got %w", err)
		}
		return nil
	})
	want := map[string]string{"127.0.1.2": reasons.TokenExpired}
	// Members limit refusals and their events for each address, so each case has its own.
	for _, one := range []struct {
		from   string
		token  identity.Token
		reason string
	}{
		{"127.0.1.3", twice, reasons.TokenUsedUp},
		{"127.0.1.4", wrong, reasons.TokenWrongKind},
		{"127.0.1.5", other, reasons.TokenUnknown},
	} {
		if err := join(one.token, "node-4", one.from); client.Reason(err) != one.reason {
			t.Errorf("%v, want %s", err, one.reason)
		}
		want[one.from] = one.reason
	}
	// The new host refuses another cluster before it sends the secret.
	sum := sha256.Sum256(nil)
	other.Fingerprints = [][]byte{sum[:]}
	if err := join(other, "node-4", "127.0.1.6"); status.Code(err) != codes.Unauthenticated {
		t.Errorf("a token of another cluster: %v", err)
	}
	checkRefusals(t, c, "127.0.1.2", want)
}

// join uses a token from one of the addresses of loopback.
func join(token identity.Token, name, from string) error {
	ctx, cancel := context.WithTimeout(context.Background(), bound)
	defer cancel()
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(from)}}
	_, err := client.Join(ctx, client.Config{Dial: func(ctx context.Context, address string) (net.Conn, error) {
		return dialer.DialContext(ctx, "tcp", address)
	}}, token, name)
	return err
}

// checkRefusals compares the events of refused tokens with the wanted reasons, by address. A
// member writes one every ten seconds at most, so only the first refusal surely has one.
func checkRefusals(t *testing.T, c *cluster.Cluster, first string, want map[string]string) {
	t.Helper()
	answer, err := v1.NewEventServiceClient(connect(t, c, c.Admin())).ListEvents(t.Context(), &v1.ListEventsRequest{Kind: "token.refused"})
	if err != nil {
		t.Fatal(err)
	}
	got := map[string]string{}
	for _, e := range answer.GetEvents() {
		address, reason := e.GetMessage().GetArgs()["address"], e.GetReason().GetCode()
		if got[address] = reason; want[address] != reason {
			t.Errorf("the event for %s says %s, want %q", address, reason, want[address])
		}
	}
	if got[first] == "" {
		t.Errorf("the first refusal has no event: %v", got)
	}
}
