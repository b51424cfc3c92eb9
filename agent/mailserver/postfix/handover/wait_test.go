package handover

import (
	"context"
	"errors"
	"io"
	"net"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

// silence is a network whose servers accept a connection, and never answer.
type silence struct{ Simulation }

func (silence) Dial(context.Context, string, string) (net.Conn, error) {
	client, server := net.Pipe()
	go func() { _, _ = io.Copy(io.Discard, server) }()
	return client, nil
}

func TestEachWaitEndsWithItsContext(t *testing.T) {
	p := Postfix{Simulation: silence{}}
	for name, wait := range map[string]func(context.Context) error{
		"the greeting of a port": func(ctx context.Context) error {
			return (&portWay{postfix: p, turn: make(chan struct{}, 1)}).prove(ctx)
		},
		"an entry": func(ctx context.Context) error {
			return newAgentWay(p.dial, must[*Key](t)(NewKey()), "", "192.0.2.1:7425").prove(ctx)
		},
		"the resolver": func(ctx context.Context) error {
			_, _, err := settings{}.routes(ctx, p.dial, envelope{Recipients: []recipient{{}}})
			return err
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			if began, err := time.Now(), wait(ctx); err == nil || time.Since(began) > time.Second {
				t.Errorf("%s: after %s: %v", name, time.Since(began), err)
			}
			time.Sleep(askWithin) // the HTTP client ends its handshake later
		})
	}
}

func TestAConnectionThatFailsNamesThePort(t *testing.T) {
	refuse := func(context.Context, string, string) (net.Conn, error) {
		return nil, &net.OpError{Op: "dial", Err: syscall.ECONNREFUSED}
	}
	if err := newAgentWay(refuse, must[*Key](t)(NewKey()), "", "192.0.2.1:7425").prove(t.Context()); !errors.Is(err, errNoConnection) {
		t.Error(err)
	}
}
