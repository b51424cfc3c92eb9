package client_test

import (
	"context"
	"errors"
	"net"
	"slices"
	"sync"
	"testing"
	"time"

	healthv1 "google.golang.org/grpc/health/grpc_health_v1"

	"roster/client"
	"roster/proto/pause"
	v1 "roster/proto/roster/v1"
)

// stallable is a port of a member that can be suspended. Its connections then stay
// open, but it does not read them.
type stallable struct {
	net.Listener
	running sync.RWMutex
}

func (l *stallable) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	return &stallableConn{conn, l}, err
}

type stallableConn struct {
	net.Conn
	port *stallable
}

func (c *stallableConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	c.port.running.RLock()
	defer c.port.running.RUnlock()
	return n, err
}

func startStallable(t *testing.T) (*fake, func()) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	port := &stallable{Listener: l}
	return startOn(t, port), func() {
		port.running.Lock()
		t.Cleanup(port.running.Unlock)
	}
}

// soon is much more time than a client needs to leave a member that does not answer,
// and less than gRPC needs to notice one.
const soon = 9 * time.Second

func TestAMemberThatStopsAnsweringIsLeftSoon(t *testing.T) {
	t.Run("by a write, which keeps its request id", func(t *testing.T) {
		t.Parallel()
		a, stall := startStallable(t)
		b := start(t)
		c := newClient(t, client.Config{Members: []string{a.address, b.address}})
		begin(t, c, a.address)
		if who, err := get(within(t, patient), c); err != nil || who != a.address {
			t.Fatalf("%s, %v", who, err)
		}
		stall()
		id := c.RequestID()
		if err := cordon(within(t, soon), c, id); err != nil {
			t.Fatal(err)
		}
		if !slices.Equal(b.called(), []string{id}) || c.Current() != b.address {
			t.Errorf("calls %v of %s; the next one begins at %s", b.called(), id, c.Current())
		}
	})
	t.Run("by a watch, which goes on where it was", func(t *testing.T) {
		t.Parallel()
		h := &history{epoch: 3, last: 4}
		a, stall := startStallable(t)
		b := start(t)
		a.events, b.events = h.serve(2, nil), h.serve(2, nil)
		c := newClient(t, client.Config{Members: []string{a.address, b.address}})
		begin(t, c, a.address)
		var seen []uint64
		enough := errors.New("enough")
		err := client.Watch(within(t, soon), "events", v1.NewEventServiceClient(c).WatchEvents, &v1.WatchEventsRequest{}, func(m *v1.WatchEventsResponse) error {
			seen = append(seen, m.GetIndex())
			switch m.GetIndex() {
			case 2:
				stall()
			case 4:
				return enough
			}
			return nil
		})
		if !errors.Is(err, enough) || !slices.Equal(seen, []uint64{1, 2, 3, 4}) {
			t.Errorf("%v after %v", err, seen)
		}
	})
	t.Run("also if it answers, but its disk hangs", func(t *testing.T) {
		t.Parallel()
		a, b := start(t), start(t)
		c := newClient(t, client.Config{Members: []string{a.address, b.address}})
		begin(t, c, a.address)
		a.does(func(ctx context.Context, _ *fake) error { <-ctx.Done(); return ctx.Err() })
		a.health.SetServingStatus("", healthv1.HealthCheckResponse_NOT_SERVING)
		id := c.RequestID()
		if err := cordon(within(t, soon), c, id); err != nil {
			t.Fatal(err)
		}
		if !slices.Equal(b.called(), []string{id}) {
			t.Errorf("calls %v", b.called())
		}
	})
	t.Run("but a call that takes long goes on", func(t *testing.T) {
		t.Parallel()
		a, b := start(t), start(t)
		a.does(slow)
		c := newClient(t, client.Config{Members: []string{a.address, b.address}})
		begin(t, c, a.address)
		if who, err := get(within(t, patient), c); err != nil || who != a.address {
			t.Errorf("%s, %v", who, err)
		}
	})
}

// slow takes longer than the client waits for a member that does not answer.
func slow(ctx context.Context, _ *fake) error {
	pause.For(ctx, 2500*time.Millisecond)
	return ctx.Err()
}
