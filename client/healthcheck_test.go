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

// stalledFirst returns a client that begins with a suspended member, and the address of
// the member that works.
func stalledFirst(t *testing.T, connected bool) (*client.Client, string) {
	t.Helper()
	a, stall := startStallable(t)
	b := start(t)
	c := newClient(t, client.Config{Members: []string{a.address, b.address}})
	begin(t, c, a.address)
	if connected {
		if who, err := get(within(t, patient), c); err != nil || who != a.address {
			t.Fatalf("%s, %v", who, err)
		}
	}
	stall()
	return c, b.address
}

func TestAfterACallWithoutAnAnswerTheNextOneBeginsElsewhere(t *testing.T) {
	transfer := func(ctx context.Context, c *client.Client) {
		_, _ = v1.NewClusterServiceClient(c).TransferLeadership(ctx, &v1.TransferLeadershipRequest{Id: "m"})
	}
	const short = 50 * time.Millisecond
	for name, call := range map[string]func(t *testing.T, c *client.Client){
		"a read":                          func(t *testing.T, c *client.Client) { _, _ = get(within(t, short), c) },
		"a write":                         func(t *testing.T, c *client.Client) { _ = cordon(within(t, short), c, c.RequestID()) },
		"a write that cannot be repeated": func(t *testing.T, c *client.Client) { transfer(within(t, short), c) },
		"the same with a long deadline":   func(t *testing.T, c *client.Client) { transfer(within(t, patient), c) },
		"a call that is canceled": func(t *testing.T, c *client.Client) {
			ctx, cancel := context.WithCancel(t.Context())
			time.AfterFunc(short, cancel)
			_, _ = get(ctx, c)
		},
		"a stream": func(t *testing.T, c *client.Client) {
			if s, err := v1.NewEventServiceClient(c).WatchEvents(within(t, short), &v1.WatchEventsRequest{}); err == nil {
				_, _ = s.Recv()
			}
		},
	} {
		for state, connected := range map[string]bool{"connected": true, "not connected": false} {
			t.Run(name+", "+state, func(t *testing.T) {
				t.Parallel()
				c, working := stalledFirst(t, connected)
				// On a busy host, the first call may also run out of time at the working member.
				for try := 0; c.Current() != working; try++ {
					if try == 3 {
						t.Fatal("the client stays with the suspended member")
					}
					call(t, c)
				}
			})
		}
	}
}

func TestACallWithAShortDeadlineLeavesASuspendedMemberInTime(t *testing.T) {
	for state, connected := range map[string]bool{"connected": true, "not connected": false} {
		t.Run(state, func(t *testing.T) {
			t.Parallel()
			var err error
			for range 3 { // a busy host may use up the deadline
				c, _ := stalledFirst(t, connected)
				if err = cordon(within(t, 1900*time.Millisecond), c, c.RequestID()); err == nil {
					return
				}
			}
			t.Error(err)
		})
	}
}
