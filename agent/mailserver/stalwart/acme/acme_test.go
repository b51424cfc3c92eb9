package acme

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"syscall"
	"testing"
	"time"

	"roster/integration/rig/testcert"
)

// serving returns a Dial that leads to a server with a certificate and some protocols.
func serving(t *testing.T, pair testcert.Pair, protocols ...string) Dial {
	certificate, err := tls.X509KeyPair([]byte(pair.Certificate), []byte(pair.Key))
	l, err2 := tls.Listen("tcp", "127.0.0.1:0", &tls.Config{Certificates: []tls.Certificate{certificate}, NextProtos: protocols})
	if err := errors.Join(err, err2); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	go func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			_, _ = conn.Read(make([]byte, 1))
			_ = conn.Close()
		}
	}()
	return func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, l.Addr().String())
	}
}

func TestARenewalIsNamedOnlyIfItsPathShowsAFault(t *testing.T) {
	failing := func(err error) Dial {
		return func(context.Context, string, string) (net.Conn, error) { return nil, err }
	}
	old, expired := testcert.New(time.Hour), testcert.New(-time.Hour)
	oldEnd, newEnd := old.Leaf.NotAfter, time.Now().Add(testcert.Month)
	for name, c := range map[string]struct {
		renewal Renewal
		dial    Dial
		want    error
	}{
		"the challenge passes":         {Renewal{Challenge: TLSChallenge}, serving(t, old, challengeProtocol), nil},
		"a balancer ignores it":        {Renewal{Challenge: TLSChallenge}, serving(t, old), ErrTLSEnded},
		"a balancer refuses it":        {Renewal{Challenge: TLSChallenge}, serving(t, old, "h2"), ErrTLSEnded},
		"no route to port 443":         {Renewal{Challenge: TLSChallenge}, failing(syscall.ENETUNREACH), nil},
		"port 80 is open":              {Renewal{Challenge: HTTPChallenge}, serving(t, old), nil},
		"port 80 is closed":            {Renewal{Challenge: HTTPChallenge}, failing(syscall.ECONNREFUSED), ErrNoPort80},
		"no route to port 80":          {Renewal{Challenge: HTTPChallenge}, failing(syscall.ENETUNREACH), nil},
		"DNS needs no port":            {Renewal{Challenge: "Dns01"}, failing(syscall.ECONNREFUSED), nil},
		"the newest certificate":       {Renewal{Ends: []time.Time{oldEnd}}, serving(t, old), nil},
		"an old copy":                  {Renewal{Ends: []time.Time{oldEnd, newEnd}}, serving(t, old), ErrOldCopy},
		"an expired copy":              {Renewal{Ends: []time.Time{newEnd}}, serving(t, expired), ErrOldCopy},
		"the balancer has its own one": {Renewal{Ends: []time.Time{newEnd}}, serving(t, old), nil},
	} {
		c.renewal.Name = "mail.test"
		if got := c.renewal.Try(t.Context(), c.dial); !errors.Is(got, c.want) {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}

func TestOnlyTheChallengeWithTLSNeedsSuchAPort(t *testing.T) {
	if err := (Renewal{Challenge: TLSChallenge}).LacksPort(false); !errors.Is(err, ErrNoTLSPort) {
		t.Errorf("without a port: %v", err)
	}
	if err := errors.Join(Renewal{Challenge: TLSChallenge}.LacksPort(true), Renewal{Challenge: HTTPChallenge}.LacksPort(false)); err != nil {
		t.Error(err)
	}
}
