package stalwart_test

import (
	"context"
	"fmt"
	"net"
	"net/textproto"
	"sync"
	"testing"
	"time"

	"roster/agent/daemon"
	"roster/integration/rig/loopback"
	"roster/integration/rig/netns"
	"roster/integration/rig/program"
	"roster/integration/rig/require"
)

// slowRelay accepts one message, and confirms it when confirm is closed.
func slowRelay(t *testing.T, confirm <-chan struct{}) (port int, received <-chan struct{}) {
	l, err := net.Listen("tcp", netns.Hub+":0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	got := make(chan struct{})
	go func() {
		conn, err := l.Accept()
		if err != nil {
			return
		}
		c := textproto.NewConn(conn)
		defer c.Close()
		for answer := "220 relay.example.net"; c.PrintfLine("%s", answer) == nil; {
			line, err := c.ReadLine()
			if answer = "250 ok"; err != nil || line == "QUIT" {
				return
			}
			if line == "DATA" {
				_ = c.PrintfLine("354 go on")
				_, _ = c.ReadDotBytes()
				close(got)
				<-confirm
			}
		}
	}()
	return l.Addr().(*net.TCPAddr).Port, got
}

func TestDeliveriesAreCountedWithoutMetricsAndDelayAStop(t *testing.T) {
	require.Real(t)
	t.Parallel()
	if _, inside := netns.Enter(t); !inside { // Stalwart sends no mail to loopback
		return
	}
	for _, owner := range []string{"driver", "foreign"} {
		t.Run(owner, func(t *testing.T) {
			t.Parallel()
			confirm := make(chan struct{})
			release := sync.OnceFunc(func() { close(confirm) })
			defer release()
			relay, received := slowRelay(t, confirm)
			ports := loopback.Ports(t, 2)
			n := newNode(t, specOf(t, claim("submission", ports[0]), claim("jmap", ports[1]), claim("smtp-outbound")), func(s settings) {
				s.users("ann", "boss")
				s.listener("smtp", ports[0])
				s.listener("http", ports[1])
				s.create("x:MtaRoute", program.Object{"@type": "Local", "name": "local"})
				s.create("x:MtaRoute", program.Object{"@type": "Relay", "name": "mx", s.server.Name("MtaRoute.host"): netns.Hub, "port": relay, "protocol": "smtp"})
			})
			d := n.driverOf(owner)
			all := daemon.Set{"submission": daemon.Open, "jmap": daemon.Open, "smtp-outbound": daemon.Open}
			n.eventually("it starts", func() error { return d.Set(t.Context(), all) })
			deliveries := func(want uint32) {
				n.eventually(fmt.Sprint(want, " deliveries"), func() error {
					o, err := d.Observe(t.Context())
					if got := o.Services["smtp-outbound"].Sessions; got == nil || *got != want {
						return fmt.Errorf("observed %+v: %w", o, err)
					}
					return nil
				})
			}
			deliveries(0)
			n.submitTo(ports[0], 1, "zoe@example.net")
			select {
			case <-received:
			case <-time.After(patience):
				t.Fatal("the relay got no message")
			}
			deliveries(1)
			ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
			defer cancel()
			if err := d.Set(ctx, daemon.Set{}); err == nil || !accepts(ports[0]) {
				t.Fatalf("the stop did not wait for the delivery: %v", err)
			}
			release()
			deliveries(0)

			write(t, n.config.PasswordFile, "a wrong one")
			if owner == "driver" { // a new driver does not know the relay's port yet
				if o := n.observe(n.open()); o.Services["smtp-outbound"].Sessions != nil {
					t.Errorf("an unknown count is %d", *o.Services["smtp-outbound"].Sessions)
				}
			}
			write(t, n.config.PasswordFile, password)
		})
	}
}
